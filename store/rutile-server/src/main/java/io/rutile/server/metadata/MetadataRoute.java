package io.rutile.server.metadata;

import io.rutile.base.clock.Clock;
import io.rutile.rpc.access.AccessControl;
import io.rutile.rpc.access.AccessDeniedException;
import io.rutile.rpc.access.CallerChain;
import io.rutile.rpc.access.RequestFilter;
import io.rutile.rpc.access.Right;
import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import io.rutile.rpc.http.Router;
import io.rutile.rpc.metadata.MetadataCopy;

/**
 * Serves a store's copy of PD's metadata, even while the store is waiting for a PD that has to be
 * rebuilt from that copy. The status port has no access policy at that stage, so the policy in the
 * copy decides who may read it. Thread-safe.
 */
public final class MetadataRoute {
  private final LocalPdMetadata metadata;
  private final AccessControl accessControl;

  public MetadataRoute(LocalPdMetadata metadata, Clock clock) {
    this.metadata = metadata;
    this.accessControl = new AccessControl(clock, RequestFilter.REJECT_ALL);
  }

  public void addTo(Router router) {
    router.get(MetadataCopy.PATH, this::serve).allow(Right.ANYONE, MetadataCopy.PATH);
  }

  private HttpResponse serve(HttpRequest request) {
    MetadataCopy copy = metadata.copy().orElse(null);
    if (copy == null) {
      return HttpResponse.text(404, "this store has no copy of PD's metadata");
    }
    String chain = request.header(CallerChain.HEADER);
    try {
      if (chain != null) {
        accessControl.update(copy.policy());
        accessControl
            .caller(CallerChain.parse(chain))
            .require(Right.ADMIN, "GET " + MetadataCopy.PATH);
      }
    } catch (AccessDeniedException e) {
      return HttpResponse.text(e.httpStatus(), String.valueOf(e.getMessage()));
    }
    return HttpResponse.bytes(200, "application/octet-stream", copy.toBytes());
  }
}
