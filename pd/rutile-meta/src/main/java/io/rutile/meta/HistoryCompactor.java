package io.rutile.meta;

import io.rutile.base.clock.Clock;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import java.util.ArrayDeque;

/**
 * Compacts revisions older than an hour, like the auto-compaction of PD's etcd. A watch can resume
 * within that hour, unless {@link SpaceQuota} or a client compacts sooner. The current revision is
 * sampled every few minutes, and history is compacted up to the newest sample that is old enough.
 *
 * <p>Followers take samples too, so that a new leader does not have to wait another hour.
 *
 * <p>Owned by: one thread.
 */
public final class HistoryCompactor {
  private static final long MINUTE_NANOS = 60_000_000_000L;

  /** How long a revision stays readable. */
  static final long RETENTION_NANOS = 60 * MINUTE_NANOS;

  static final long SAMPLE_INTERVAL_NANOS = 5 * MINUTE_NANOS;

  private record Sample(long nanos, long revision) {}

  private final Clock clock;
  private final MetaStore store;
  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  /** The revision of the newest sample that is old enough. */
  private long expiredRevision;

  public HistoryCompactor(Clock clock, MetaStore store) {
    this.clock = clock;
    this.store = store;
  }

  /** Samples the current revision if that is due. Call periodically on every member. */
  public void sample() {
    long now = clock.monotonicNanos();
    if (samples.isEmpty() || now - samples.getLast().nanos >= SAMPLE_INTERVAL_NANOS) {
      samples.add(new Sample(now, store.revision()));
    }
    while (now - samples.getFirst().nanos >= RETENTION_NANOS) {
      expiredRevision = samples.removeFirst().revision;
    }
  }

  /** Compacts the expired history and waits for the commit. Call periodically on the leader. */
  public void compact() {
    if (expiredRevision > store.compactRevision()) {
      MetaKv.await(
          store.compact(CompactionRequest.newBuilder().setRevision(expiredRevision).build()));
    }
  }
}
