package io.rutile.store.settings;

import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.raft.core.Ready;

/**
 * Metrics of the store loops, log writer and apply workers, with TiKV's names and buckets.
 * Thread-safe.
 */
public final class LoopMetrics {
  private static final String TYPE = "type";

  /** The sampling interval for key and value sizes; a power of two. */
  private static final int SIZE_SAMPLE_INTERVAL = 64;

  private final CompatCounter.Child readies;
  private final CompatCounter.Child messages;
  private final CompatCounter.Child appends;
  private final CompatCounter.Child commits;
  private final CompatCounter.Child snapshots;
  private final CompatCounter dropped;
  private final CompatCounter proposals;
  private final Histogram.Child peers;
  private final Histogram.Child proposalBatchSize;
  private final Histogram.Child proposalBytes;
  private final Histogram.Child logWait;
  private final Histogram.Child logBatchBuild;
  private final Histogram.Child keyBytes;
  private final Histogram.Child valueBytes;
  private final Histogram.Child splitCheck;
  private final CompatCounter splitChecks;
  private final CompatCounter loadSplits;
  private final CompatCounter logGcSkipped;

  public LoopMetrics(MetricRegistry registry) {
    CompatCounter handled =
        registry.counter(
            "tikv_raftstore_raft_ready_handled_total", "Raft ready items handled, by type.", TYPE);
    readies = handled.labels("has_ready_region");
    messages = handled.labels("message");
    appends = handled.labels("append");
    commits = handled.labels("commit");
    snapshots = handled.labels("snapshot");
    dropped =
        registry.counter(
            "tikv_raftstore_raft_dropped_message_total",
            "Raft messages dropped by this store, by reason.",
            TYPE);
    proposals = registry.counter("tikv_raftstore_proposal_total", "Raft proposals, by type.", TYPE);
    proposals.labels("conf_change");
    proposals.labels("transfer_leader");
    peers =
        registry
            .histogram(
                "tikv_batch_system_fsm_count_per_poll",
                "Peers processed in one raftstore loop iteration.",
                Histogram.exponentialBuckets(1, 2, 20),
                TYPE)
            .labels("store");
    proposalBatchSize =
        sizes(
            registry,
            "tikv_raftstore_apply_proposal",
            "Entries that a region proposes in one batch.");
    proposalBytes =
        sizes(
            registry,
            "tikv_raftstore_propose_log_size",
            "Size of a proposed Raft entry, in bytes.");
    keyBytes =
        sizes(registry, "tikv_raftstore_apply_key_size", "Size of an applied key, in bytes.");
    valueBytes =
        sizes(registry, "tikv_raftstore_apply_value_size", "Size of an applied value, in bytes.");
    logWait =
        StoreMetrics.seconds(
            registry,
            "tikv_raftstore_store_write_task_wait_duration_secs",
            "Time that entries wait for the Raft log writer.");
    logBatchBuild =
        StoreMetrics.seconds(
            registry,
            "tikv_raftstore_store_write_handle_msg_duration_secs",
            "Time that the Raft log writer spends building a write batch.");
    splitCheck =
        StoreMetrics.seconds(
            registry,
            "tikv_raftstore_check_split_duration_seconds",
            "Duration of a region split check.");
    splitChecks =
        registry.counter("tikv_raftstore_check_split_total", "Region split checks.", TYPE);
    splitChecks.labels("success");
    loadSplits =
        registry.counter("tikv_load_base_split_event", "Load-based split events, by type.", TYPE);
    for (LoadEvent event : LoadEvent.values()) {
      loadSplits.labels(event.label);
    }
    logGcSkipped =
        registry.counter(
            "tikv_raftstore_raft_log_gc_skipped",
            "Raft log GC runs that were skipped, by reason.",
            "reason");
    logGcSkipped.labels("threshold_limit");
  }

  private static Histogram.Child sizes(MetricRegistry registry, String name, String help) {
    return registry.histogram(name, help, Histogram.exponentialBuckets(8, 2, 23)).labels();
  }

  /** The stages of a load-based split. */
  public enum LoadEvent {
    /** The region is above the thresholds, and its reads are being sampled. */
    OVERLOADED("load_fit"),
    /** No key divides the load evenly enough. */
    NO_KEY("no_fit_key"),
    SPLITS("ready_to_split");

    private final String label;

    LoadEvent(String label) {
      this.label = label;
    }
  }

  public void recordReady(Ready ready) {
    readies.increment();
    messages.add(ready.messages().size() + ready.persistedMessages().size());
    appends.add(ready.entries().isEmpty() ? 0 : 1);
    commits.add(ready.committedEntries().isEmpty() ? 0 : 1);
    snapshots.add(ready.snapshot() == null ? 0 : 1);
  }

  /**
   * Counts a received message that was dropped because it is stale, its peer is absent or a queue
   * is full.
   */
  public void recordDroppedMessage(String reason) {
    dropped.labels(reason).increment();
  }

  /** Records the number of peers processed in one loop iteration. */
  public void recordPeersProcessed(int count) {
    peers.observe(count);
  }

  public void recordProposalBatch(int entries) {
    proposalBatchSize.observe(entries);
  }

  /** Records the size of a proposed entry. */
  public void recordProposal(int bytes) {
    proposalBytes.observe(bytes);
  }

  /** Counts a {@code conf_change} or {@code transfer_leader} proposal. */
  public void recordProposal(String kind) {
    proposals.labels(kind).increment();
  }

  public void recordLogWait(long nanos) {
    logWait.observeNanos(nanos);
  }

  public void recordLogBatchBuild(long nanos) {
    logBatchBuild.observeNanos(nanos);
  }

  /** Samples a put's key and value size. {@code count} is the worker's number of earlier puts. */
  public void recordPut(long count, int keySize, int valueSize) {
    if ((count & SIZE_SAMPLE_INTERVAL - 1) == 0) {
      keyBytes.observe(keySize, SIZE_SAMPLE_INTERVAL);
      valueBytes.observe(valueSize, SIZE_SAMPLE_INTERVAL);
    }
  }

  public void recordSplitCheck(long nanos) {
    splitCheck.observeNanos(nanos);
    splitChecks.labels("success").increment();
  }

  public void recordLoadSplitEvent(LoadEvent event) {
    loadSplits.labels(event.label).increment();
  }

  /** Counts a log GC that was skipped because too few entries could be compacted. */
  public void recordLogGcSkipped() {
    logGcSkipped.labels("threshold_limit").increment();
  }
}
