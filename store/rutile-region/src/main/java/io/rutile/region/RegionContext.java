package io.rutile.region;

import io.rutile.base.clock.Clock;
import io.rutile.proto.kvrpcpb.Context;
import java.util.concurrent.TimeUnit;

/**
 * A request's region context and deadline.
 *
 * @param proto the context as received
 * @param term the term in which a proposal must be made, 0 for any; a command sets it to its
 *     snapshot's term
 * @param deadlineNanos monotonic time after which the request fails with "deadline is exceeded";
 *     Long.MAX_VALUE for none
 */
public record RegionContext(Context proto, long term, long deadlineNanos) {
  private static final long MAX_DURATION_MILLIS = TimeUnit.HOURS.toMillis(24);

  public static RegionContext of(Context proto) {
    return new RegionContext(proto, proto.getTerm(), Long.MAX_VALUE);
  }

  /** A context that expires after the request's maximum execution duration, counted from now. */
  public static RegionContext withDeadline(Context proto, Clock clock) {
    long requested = proto.getMaxExecutionDurationMs();
    long millis = requested <= 0 ? MAX_DURATION_MILLIS : Math.min(requested, MAX_DURATION_MILLIS);
    return new RegionContext(
        proto, proto.getTerm(), clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(millis));
  }

  public boolean isExpired(Clock clock) {
    return deadlineNanos != Long.MAX_VALUE && clock.monotonicNanos() - deadlineNanos >= 0;
  }

  public long regionId() {
    return proto.getRegionId();
  }

  public RegionContext withTerm(long newTerm) {
    return new RegionContext(proto, newTerm, deadlineNanos);
  }

  public RegionContext withDeadlineNanos(long deadline) {
    return new RegionContext(proto, term, deadline);
  }
}
