package io.rutile.store.settings;

import io.rutile.base.error.Async;
import io.rutile.base.error.RutileException;
import io.rutile.base.metric.CompatCounter;
import io.rutile.base.metric.Gauge;
import io.rutile.base.metric.Histogram;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The store's metrics, with TiKV's names and buckets. Thread-safe.
 *
 * <p>Lease reads are too fast and too frequent to record each latency, so one in {@value
 * #READ_SAMPLE_INTERVAL} is sampled, with that weight.
 */
public final class StoreMetrics {
  private static final double[] LOG_SECONDS = Histogram.exponentialBuckets(0.00001, 2.0, 26);
  private static final double[] LOG_BYTES = Histogram.exponentialBuckets(256, 1.8, 22);
  private static final double[] ASYNC_SECONDS = Histogram.exponentialBuckets(0.00001, 2.0, 32);
  private static final double[] LAG = {
    2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 5120, 10_240,
  };

  private static final int BYTES_PER_KIB = 1024;

  /** Must be a power of two, since bits of the clock select the samples. */
  private static final int READ_SAMPLE_INTERVAL = 64;

  private final Histogram.Child appendLog;
  private final Histogram.Child commitLog;
  private final Histogram.Child commitDurable;
  private final Histogram.Child commitAhead;
  private final Histogram.Child applyLog;
  private final CompatCounter.Child proposals;
  private final Gauge.Child regions;
  private final Gauge.Child leaders;
  private final Gauge.Child awake;
  private final Gauge.Child hibernated;
  private final Histogram.Child storeIteration;
  private final Histogram.Child applyIteration;
  private final Histogram.Child ready;
  private final Histogram.Child tick;
  private final Histogram.Child requestWait;
  private final Histogram.Child applyWait;
  private final Histogram.Child logBytes;
  private final Histogram.Child logLag;
  private final Histogram.Child engineWrite;
  private final Histogram.Child asyncWrite;
  private final Histogram.Child asyncSnapshot;
  private final Histogram.Child localSnapshot;
  private final Histogram.Child confirmedSnapshot;
  private final CompatCounter asyncRequests;
  private final CompatCounter.Child writesDone;
  private final CompatCounter.Child channelFull;
  private final Gauge.Child leaderTicks;
  private final Gauge.Child regionTicks;
  private final Gauge.Child leaderless;
  private final Gauge.Child slowScore;
  private final CompatCounter adminCommands;
  private final Histogram regionLoad;
  private final MessageMetrics messages;
  private final LoopMetrics loops;
  private final SnapshotMetrics snapshots;
  private final ReadMetrics reads;
  private final Gauge.Child buckets;
  private final Gauge.Child flashbacks;

  public StoreMetrics(MetricRegistry registry) {
    messages = new MessageMetrics(registry);
    loops = new LoopMetrics(registry);
    snapshots = new SnapshotMetrics(registry);
    reads = new ReadMetrics(registry);
    storeIteration =
        seconds(
            registry,
            "tikv_raftstore_store_duration_secs",
            "Duration of a raftstore loop iteration.");
    applyIteration =
        seconds(
            registry, "tikv_raftstore_apply_duration_secs", "Duration of an apply loop iteration.");
    Histogram process =
        registry.histogram(
            "tikv_raftstore_raft_process_duration_secs",
            "Time spent processing Raft ready states.",
            LOG_SECONDS,
            "type");
    ready = process.labels("ready");
    tick = process.labels("tick");
    requestWait =
        seconds(
            registry,
            "tikv_raftstore_request_wait_time_duration_secs",
            "Time from the arrival of a write to its proposal.");
    applyWait =
        seconds(
            registry,
            "tikv_raftstore_apply_wait_time_duration_secs",
            "Time that committed entries wait to be applied.");
    logBytes =
        registry
            .histogram("raft_engine_write_size", "Size of a Raft log write, in bytes.", LOG_BYTES)
            .labels();
    engineWrite =
        registry
            .histogram(
                "raft_engine_write_duration_seconds",
                "Duration of a Raft log write, including sync.",
                Histogram.exponentialBuckets(0.00005, 1.8, 26))
            .labels();
    logLag =
        registry
            .histogram(
                "tikv_raftstore_log_lag",
                "Number of log entries that the slowest follower lags behind.",
                LAG)
            .labels();
    Histogram async =
        registry.histogram(
            "tikv_storage_engine_async_request_duration_seconds",
            "Duration of asynchronous engine write and snapshot requests.",
            ASYNC_SECONDS,
            "type");
    asyncWrite = async.labels("write");
    asyncSnapshot = async.labels("snapshot");
    localSnapshot = async.labels("snapshot_local_read");
    confirmedSnapshot = async.labels("snapshot_read_index_confirm");
    asyncRequests =
        registry.counter(
            "tikv_storage_engine_async_request_total",
            "Asynchronous engine requests: all writes, and failed snapshot requests.",
            "type",
            "status");
    writesDone = asyncRequests.labels("write", "success");
    channelFull =
        registry
            .counter(
                "tikv_channel_full_total",
                "Requests rejected because a raftstore queue was full.",
                "type")
            .labels("store");
    Gauge heartbeats =
        registry.gauge(
            "tikv_pd_heartbeat_tick_total", "Peers that send region heartbeats to PD.", "type");
    leaderTicks = heartbeats.labels("leader");
    regionTicks = heartbeats.labels("region");
    leaderless =
        registry
            .gauge("tikv_raftstore_leader_missing", "Regions on this store with no known leader.")
            .labels();
    appendLog =
        registry
            .histogram(
                "tikv_raftstore_append_log_duration_seconds",
                "Time to append entries to the Raft log.",
                LOG_SECONDS)
            .labels();
    commitLog =
        registry
            .histogram(
                "tikv_raftstore_commit_log_duration_seconds",
                "Time to commit Raft log entries.",
                LOG_SECONDS)
            .labels();
    commitDurable =
        seconds(
            registry,
            "tikv_raftstore_store_wf_commit_log_duration_seconds",
            "Time from proposal to commit, for writes that were persisted locally before they"
                + " committed.");
    commitAhead =
        seconds(
            registry,
            "tikv_raftstore_store_wf_commit_not_persist_log_duration_seconds",
            "Time from proposal to commit, for writes that committed before they were persisted"
                + " locally.");
    applyLog =
        registry
            .histogram(
                "tikv_raftstore_apply_log_duration_seconds",
                "Time to apply Raft log entries.",
                LOG_SECONDS)
            .labels();
    CompatCounter proposed =
        registry.counter("tikv_raftstore_proposal_total", "Raft proposals, by type.", "type");
    proposals = proposed.labels("normal");
    Gauge counts =
        registry.gauge(
            "tikv_raftstore_region_count", "Number of regions and leaders on this store.", "type");
    regions = counts.labels("region");
    leaders = counts.labels("leader");
    buckets = counts.labels("buckets");
    flashbacks =
        registry
            .gauge("tikv_raftstore_peer_in_flashback_state", "Peers in the flashback state.")
            .labels();
    Gauge hibernationState =
        registry.gauge(
            "tikv_raftstore_hibernated_peer_state",
            "Number of peers in hibernated state.",
            "state");
    awake = hibernationState.labels("awaken");
    hibernated = hibernationState.labels("hibernated");
    slowScore =
        registry
            .gauge(
                "tikv_raftstore_slow_score",
                "Slow score of this store's disk, from 1 (healthy) to 100.",
                "type")
            .labels("raftkv");
    adminCommands =
        registry.counter(
            "tikv_raftstore_admin_cmd_total",
            "Admin commands such as splits and conf changes, by type and status.",
            "type",
            "status");
    regionLoad =
        registry.histogram(
            "tikv_load_base_split_region_load",
            "Read load per second of the regions checked for load-based splitting.",
            Histogram.exponentialBuckets(1.0, 2.0, 20),
            "type");
    registerAliases(registry);
  }

  /** Exports some histograms under the additional names that dashboards query. */
  private void registerAliases(MetricRegistry registry) {
    Histogram polls =
        registry.histogram(
            "tikv_batch_system_fsm_poll_seconds",
            "Duration of a raftstore or apply loop iteration.",
            LOG_SECONDS,
            "type");
    polls.share(storeIteration, "store");
    polls.share(applyIteration, "apply");
    registry
        .histogram(
            "tikv_raftstore_store_write_loop_duration_seconds",
            "Duration of a Raft log write, including sync.",
            LOG_SECONDS)
        .share(appendLog);
    registry
        .histogram(
            "tikv_raftstore_inspect_duration_seconds",
            "Duration of the Raft log writes that determine the slow score.",
            LOG_SECONDS,
            "type")
        .share(appendLog, "store_write");
    Histogram waits =
        registry.histogram(
            "tikv_batch_system_fsm_schedule_wait_seconds",
            "Time that tasks wait for a raftstore or apply thread.",
            LOG_SECONDS,
            "type");
    waits.share(requestWait, "store");
    waits.share(applyWait, "apply");
    registry
        .histogram(
            "tikv_raftstore_store_wf_batch_wait_duration_seconds",
            "Time from the arrival of a write to its proposal.",
            LOG_SECONDS)
        .share(requestWait);
    registry
        .histogram(
            "tikv_raftstore_store_write_trigger_wb_bytes",
            "Size of a Raft log write, in bytes.",
            LOG_BYTES)
        .share(logBytes);
  }

  /** A latency histogram with TiKV's usual buckets. */
  static Histogram.Child seconds(MetricRegistry registry, String name, String help) {
    return registry.histogram(name, help, LOG_SECONDS).labels();
  }

  public MessageMetrics messages() {
    return messages;
  }

  public LoopMetrics loops() {
    return loops;
  }

  public SnapshotMetrics snapshots() {
    return snapshots;
  }

  public ReadMetrics reads() {
    return reads;
  }

  public void recordAppendLog(long nanos, long bytes) {
    appendLog.observeNanos(nanos);
    engineWrite.observeNanos(nanos);
    logBytes.observe(bytes);
  }

  /** Records the duration of a store loop iteration that had work. */
  public void recordStoreIteration(long nanos) {
    storeIteration.observeNanos(nanos);
  }

  public void recordReadyDuration(long nanos) {
    ready.observeNanos(nanos);
  }

  public void recordTickDuration(long nanos) {
    tick.observeNanos(nanos);
  }

  public void recordApplyIteration(long nanos) {
    applyIteration.observeNanos(nanos);
  }

  /** Records the time from a write's arrival to its proposal. */
  public void recordRequestWait(long nanos) {
    requestWait.observeNanos(nanos);
  }

  /** Records the time from commit to the start of apply. */
  public void recordApplyWait(long nanos) {
    applyWait.observeNanos(nanos);
  }

  /** Records how many entries a region's slowest follower lags by. */
  public void recordLogLag(long entries) {
    logLag.observe(entries);
  }

  public void recordWrite(long nanos, int requests, @Nullable Throwable failure) {
    if (failure == null) {
      asyncWrite.observeNanos(nanos, requests);
      writesDone.add(requests);
    } else {
      recordFailure("write", failure);
    }
  }

  /** Records a snapshot request that went through the store loop. */
  public void recordLoopRead(long nanos, @Nullable Throwable failure) {
    if (failure == null) {
      asyncSnapshot.observeNanos(nanos);
      confirmedSnapshot.observeNanos(nanos);
    } else {
      recordFailure("snapshot", failure);
    }
  }

  private void recordFailure(String type, Throwable failure) {
    Throwable cause = Async.unwrap(failure);
    String code = cause instanceof RutileException e ? e.code() : cause.getClass().getSimpleName();
    asyncRequests.labels(type, "err_" + code.substring(code.lastIndexOf(':') + 1)).increment();
  }

  /** Counts a request that was rejected because a queue was full. */
  public void recordChannelFull() {
    channelFull.increment();
  }

  /** Counts a proposed admin command. */
  public void recordAdminCommand(AdminCmdType type) {
    String name =
        switch (type) {
          case Split, BatchSplit -> "batch-split";
          case CompactLog -> "compact";
          case ChangePeer, ChangePeerV2 -> "conf_change";
          default -> type.name().replaceAll("(?<=[a-z])(?=[A-Z])", "_").toLowerCase(Locale.ROOT);
        };
    adminCommands.labels(name, "all").increment();
  }

  public void recordRegionLoad(double readsPerSecond, double bytesPerSecond) {
    regionLoad.labels("qps").observe(readsPerSecond);
    regionLoad.labels("bytes_kib").observe(bytesPerSecond / BYTES_PER_KIB);
  }

  public void setSlowScore(long score) {
    slowScore.set(score);
  }

  public void setLeaderlessCount(int count) {
    leaderless.set(count);
  }

  /**
   * Records the time from proposal to commit, and whether the entry was locally durable by then.
   */
  public void recordCommitLog(long nanos, boolean durable) {
    commitLog.observeNanos(nanos);
    (durable ? commitDurable : commitAhead).observeNanos(nanos);
  }

  /** Records an apply worker's engine write. */
  public void recordApplyLog(long nanos) {
    applyLog.observeNanos(nanos);
  }

  public void recordProposal() {
    proposals.increment();
  }

  /** Records a lease read or stale read that was served without the store loop. */
  public void recordLocalRead(long beganNanos, long endedNanos) {
    reads.recordLocalRead();
    if ((beganNanos >>> 4 & READ_SAMPLE_INTERVAL - 1) == 0) {
      asyncSnapshot.observeNanos(endedNanos - beganNanos, READ_SAMPLE_INTERVAL);
      localSnapshot.observeNanos(endedNanos - beganNanos, READ_SAMPLE_INTERVAL);
    }
  }

  public void setHibernationCounts(int awakePeers, int hibernatedPeers) {
    awake.set(awakePeers);
    hibernated.set(hibernatedPeers);
  }

  public void setBucketAndFlashbackCounts(int bucketCount, int flashbackCount) {
    buckets.set(bucketCount);
    flashbacks.set(flashbackCount);
  }

  public void setRegionCounts(int regionCount, int leaderCount) {
    regions.set(regionCount);
    leaders.set(leaderCount);
    regionTicks.set(regionCount);
    leaderTicks.set(leaderCount);
  }
}
