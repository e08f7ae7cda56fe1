package io.rutile.rpc.access;

import com.google.protobuf.Message;

/**
 * Keeps the requests of a tenant within its keys. It sees every request of the RPCs that need
 * {@link Right#KEYS}, may run on an event loop, and must refuse the types that it does not know.
 */
@FunctionalInterface
public interface RequestFilter {
  /** For a server without tenants' data. */
  RequestFilter REFUSE_ALL =
      (tenant, request) -> {
        throw refusal(tenant, request);
      };

  /**
   * Returns the request, or a narrower one of the same type.
   *
   * @throws AccessDeniedException from {@link Caller#deny}
   */
  Message confine(Caller tenant, Message request);

  /** For a type of request that no tenant may send. */
  static AccessDeniedException refusal(Caller tenant, Message request) {
    return tenant.deny("send " + request.getDescriptorForType().getFullName(), Right.ADMIN);
  }
}
