package io.rutile.store.settings;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.MetricRegistry;
import java.util.Map;

/** Metrics of local, stale and follower reads, with TiKV's names. Thread-safe. */
public final class ReadMetrics {
  private static final String PREFIX = "tikv_raftstore_local_read_";

  private final CompatCounter.Child local;
  private final CompatCounter.Child indexes;
  private final CompatCounter.Child staleReceived;
  private final CompatCounter.Child staleExecuted;
  private final CompatCounter.Child followerReceived;
  private final CompatCounter.Child followerExecuted;
  private final CompatCounter rejected;

  ReadMetrics(MetricRegistry registry) {
    CompatCounter proposed =
        registry.counter("tikv_raftstore_proposal_total", "Raft proposals, by type.", "type");
    local = proposed.labels("local_read");
    indexes = proposed.labels("read_index");
    registry
        .counter(PREFIX + "executed_requests", "Reads served locally under the leader lease.")
        .share(local);
    registry.registerReadings(
        sink -> sink.put(PREFIX + "received_requests", Map.of(), local.get() + indexes.get()));
    staleReceived =
        count(registry, "received_stale_read_requests", "Stale read requests received.");
    staleExecuted =
        count(registry, "executed_stale_read_requests", "Stale read requests served locally.");
    followerReceived =
        count(registry, "received_follower_read_requests", "Follower read requests received.");
    followerExecuted =
        count(registry, "executed_follower_read_requests", "Follower read requests served.");
    rejected =
        registry.counter(
            PREFIX + "reject_total",
            "Reads that could not be served locally, by reason.",
            "reason");
    rejected.labels("lease_expire");
  }

  private static CompatCounter.Child count(MetricRegistry registry, String name, String help) {
    return registry.counter(PREFIX + name, help).labels();
  }

  /** Counts a read that was served without the store loop. */
  public void recordLocalRead() {
    local.increment();
  }

  public void recordReadIndex() {
    indexes.increment();
  }

  /** Counts a stale read, and whether it was served locally. */
  public void recordStaleRead(boolean served) {
    staleReceived.increment();
    staleExecuted.add(served ? 1 : 0);
  }

  public void recordFollowerReadReceived() {
    followerReceived.increment();
  }

  public void recordFollowerReadServed() {
    followerExecuted.increment();
  }

  /** Counts a read that has to go through the store loop. */
  public void recordRejected(String reason) {
    rejected.labels(reason).increment();
  }
}
