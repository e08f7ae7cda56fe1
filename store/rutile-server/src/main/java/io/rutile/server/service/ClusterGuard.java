package io.rutile.server.service;

import io.grpc.Status;
import io.rutile.proto.kvrpcpb.Context;
import org.jspecify.annotations.Nullable;

/** Rejects requests that are meant for another cluster. Immutable. */
record ClusterGuard(long clusterId) {
  /** Returns the status that rejects the request, or null if the request may be served. */
  @Nullable Status check(Context context) {
    long requested = context.getClusterId();
    if (requested == 0 || requested == clusterId) {
      return null;
    }
    return Status.INVALID_ARGUMENT.withDescription(
        "cluster id mismatch: the request is for "
            + Long.toUnsignedString(requested)
            + ", this store belongs to "
            + Long.toUnsignedString(clusterId));
  }
}
