package io.rutile.pd.service;

import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterException;
import io.rutile.proto.pdpb.ErrorType;

/** The external timestamp, which another system stores in PD as the point for its stale reads. */
final class ExternalTimestamp {
  private ExternalTimestamp() {}

  static long get(LeaderSession session) {
    session.cluster(); // Throws unless bootstrapped.
    String stored = session.meta().getString(session.paths().externalTimestamp());
    return stored == null ? 0 : Long.parseUnsignedLong(stored, 16);
  }

  static void set(LeaderSession session, long timestamp) {
    long now = TsoCall.allocate(session.oracle(), 1);
    if (Long.compareUnsigned(timestamp, now) > 0) {
      throw new ClusterException(
          ErrorType.INVALID_VALUE, "the external timestamp should not be larger than global ts");
    }
    if (Long.compareUnsigned(timestamp, get(session)) < 0) {
      throw new ClusterException(
          ErrorType.INVALID_VALUE,
          "the external timestamp should be larger than current external timestamp");
    }
    String stored = Long.toUnsignedString(timestamp, 16);
    session.meta().exempt().put(session.paths().externalTimestamp(), stored);
  }
}
