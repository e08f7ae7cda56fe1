package io.rutile.meta;

import io.rutile.base.clock.Clock;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import java.util.ArrayDeque;

/**
 * Compacts revisions older than an hour, like the auto-compaction of PD's etcd. A watch can resume
 * within that hour. The current revision is sampled every few minutes, and history is compacted up
 * to the newest sample that is old enough.
 *
 * <p>Owned by: one thread of the leader, for one term.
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

  public HistoryCompactor(Clock clock, MetaStore store) {
    this.clock = clock;
    this.store = store;
  }

  /**
   * Compacts the history if that is due, and blocks until the compaction commits. Call
   * periodically.
   */
  public void run() {
    long now = clock.monotonicNanos();
    if (samples.isEmpty() || now - samples.getLast().nanos >= SAMPLE_INTERVAL_NANOS) {
      samples.add(new Sample(now, store.revision()));
    }
    long revision = 0;
    while (!samples.isEmpty() && now - samples.getFirst().nanos >= RETENTION_NANOS) {
      revision = samples.removeFirst().revision;
    }
    if (revision > store.compactRevision()) {
      MetaKv.await(store.compact(CompactionRequest.newBuilder().setRevision(revision).build()));
    }
  }
}
