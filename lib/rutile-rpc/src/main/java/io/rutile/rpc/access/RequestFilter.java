package io.rutile.rpc.access;

import com.google.protobuf.Message;

/**
 * Restricts a tenant's requests to its keys. It sees every request that a tenant sends to the RPCs
 * that need {@link Right#KEYS}, may run on an event loop, and must reject request types that it
 * does not know.
 */
@FunctionalInterface
public interface RequestFilter {
  /** Rejects every request, for a server that holds no tenant data. */
  RequestFilter REJECT_ALL =
      (tenant, request) -> {
        throw unsupportedRequest(tenant, request);
      };

  /**
   * Returns the request, or a narrower one of the same type.
   *
   * @throws AccessDeniedException from {@link Caller#deny}
   */
  Message confine(Caller tenant, Message request);

  /** Returns the exception for a request type that no tenant may send. */
  static AccessDeniedException unsupportedRequest(Caller tenant, Message request) {
    return tenant.deny("send " + request.getDescriptorForType().getFullName(), Right.ADMIN);
  }
}
