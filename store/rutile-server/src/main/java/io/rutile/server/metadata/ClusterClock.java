package io.rutile.server.metadata;

import io.rutile.base.clock.Clock;
import io.rutile.txn.raw.TtlClock;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The clock that TTLs are measured by. If the store's clock and PD's clock disagree, either may be
 * wrong. So expiry is checked against the earlier time, and new expiry times are computed from the
 * later time. One wrong clock then makes keys live longer, never shorter. Nothing expires until PD
 * has answered. Thread-safe.
 */
public final class ClusterClock implements TtlClock {
  /** After a change of leader, timestamps run ahead of PD's clock by nearly this much. */
  private static final long TOLERANCE_MILLIS = 5_000;

  private record Sample(long pdMillis, long nanos) {}

  private final Clock local;
  private volatile @Nullable Sample last;

  public ClusterClock(Clock local) {
    this.local = local;
  }

  public void onPdTime(long pdMillis) {
    last = new Sample(pdMillis, local.monotonicNanos());
  }

  @Override
  public long wallMillis() {
    Sample sample = last;
    return sample == null ? 0 : Math.min(local.wallMillis(), pdMillis(sample) + TOLERANCE_MILLIS);
  }

  @Override
  public long latestWallMillis() {
    Sample sample = last;
    long localMillis = local.wallMillis();
    return sample == null
        ? localMillis
        : Math.max(localMillis, pdMillis(sample) - TOLERANCE_MILLIS);
  }

  private long pdMillis(Sample sample) {
    return sample.pdMillis + TimeUnit.NANOSECONDS.toMillis(local.monotonicNanos() - sample.nanos);
  }

  @Override
  public long monotonicNanos() {
    return local.monotonicNanos();
  }

  @Override
  public long threadCpuNanos() {
    return local.threadCpuNanos();
  }
}
