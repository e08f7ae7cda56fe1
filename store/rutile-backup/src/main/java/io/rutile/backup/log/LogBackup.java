package io.rutile.backup.log;

import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.clock.Clock;
import io.rutile.base.metric.Readings;
import io.rutile.proto.errorpb.EpochNotMatch;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.proto.logbackuppb.RegionCheckpoint;
import io.rutile.proto.logbackuppb.RegionIdentity;
import io.rutile.proto.metapb.Region;
import io.rutile.region.RaftKv;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.region.observe.RegionObserver;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The store side of log backup: while a task exists, it logs the changes of the regions that the
 * store leads. One task runs at a time, as in BR. See the package comment for the design.
 *
 * <p>This class connects the store to the current {@link LogSession}. Its monitor orders leadership
 * changes with session changes, and is never held during I/O. Thread-safe.
 */
public final class LogBackup implements RegionObserver, AutoCloseable {
  /** The error of {@link #flushNow} when there is nothing to flush. */
  public static final String NO_TASK = "no log backup task is running";

  /**
   * Log backup's dependencies, all owned by the caller.
   *
   * @param executor gives each of a few long-running jobs its own thread
   * @param onObserve runs when the store starts to need the resolved ts
   * @param resolveNow advances the resolved ts of all regions once
   */
  public record Dependencies(
      long storeId,
      RaftKv raftKv,
      APIVersion api,
      LogMetaStore metaStore,
      LogCluster cluster,
      StorageOpener storages,
      Clock clock,
      Executor executor,
      Runnable onObserve,
      Supplier<CompletionStage<Void>> resolveNow) {}

  private final Map<Long, Region> leaderRegions = new TreeMap<>();
  private final FlushSignals signals = new FlushSignals();
  private final LogReadings readings = new LogReadings(() -> this.current);
  private volatile LogSettings settings;
  private volatile @Nullable TaskWatcher watcher;
  private volatile @Nullable TaskContext current;
  private boolean closed;

  public LogBackup(LogSettings settings) {
    this.settings = settings;
  }

  public void setSettings(LogSettings newSettings) {
    settings = newSettings;
  }

  public void start(Dependencies deps) {
    TaskWatcher newWatcher =
        new TaskWatcher(deps, () -> settings, signals, readings, this::switchTo);
    watcher = newWatcher;
    deps.executor().execute(newWatcher::run);
  }

  /** Ends the current session, and registers this store's leader regions with the next one. */
  private synchronized void switchTo(@Nullable TaskContext next) {
    TaskContext previous = current;
    if (previous != null) {
      previous.stop();
    }
    current = next;
    if (next != null && closed) {
      next.stop();
    } else if (next != null) {
      leaderRegions.values().forEach(region -> next.regions.add(region, next.task().resumeTs()));
    }
  }

  /** Returns whether log backup is enabled on this store ({@code log-backup.enable}). */
  public boolean isEnabled() {
    return watcher != null;
  }

  public Readings readings() {
    return readings;
  }

  /** Returns the memory used by changes that are not in external storage yet. */
  public long usedBytes() {
    TaskContext context = current;
    return context == null ? 0 : context.memory.usedBytes();
  }

  /** Returns the limit on {@link #usedBytes}. Only a single oversized change can exceed it. */
  public long quotaBytes() {
    return LogMemory.quotaBytes(settings.maxBytes());
  }

  /**
   * Advances the resolved ts and requests a flush. The stage completes with the error, or with an
   * empty string on success.
   */
  public CompletableFuture<String> flushNow() {
    TaskContext context = current;
    return context == null
        ? signals.request()
        : context
            .deps
            .resolveNow()
            .get()
            .handle((_, _) -> signals)
            .thenCompose(FlushSignals::request)
            .toCompletableFuture();
  }

  /** Returns the name of the task that runs on this store, or an empty string. */
  public String taskName() {
    TaskContext context = current;
    return context == null ? "" : context.task().name();
  }

  /**
   * Reports the checkpoints of regions at once, and again after each flush. Blocks.
   *
   * @return the action that unsubscribes
   */
  public Runnable subscribe(Consumer<List<FlushEvent>> subscriber) {
    TaskContext context = verifiedContext();
    subscriber.accept(
        context == null
            ? List.of()
            : context.regions.all().stream().map(FlushSignals::event).toList());
    return signals.subscribe(subscriber);
  }

  /** Returns the checkpoint of each region, or an error if this store does not have it. Blocks. */
  public List<RegionCheckpoint> checkpoints(List<RegionIdentity> regions) {
    TaskContext context = regions.isEmpty() ? null : verifiedContext();
    return regions.stream()
        .map(requested ->
            checkpoint(requested, context == null ? null : context.regions.get(requested.getId())))
        .toList();
  }

  /**
   * Returns the current session if PD confirms that its task still exists. Advancers do not say
   * which task they are asking about, so they must not be given the checkpoints of an earlier task.
   */
  private @Nullable TaskContext verifiedContext() {
    TaskContext context = current;
    return context != null && context.tasks.reload(context.task()).isPresent() ? context : null;
  }

  private static RegionCheckpoint checkpoint(RegionIdentity requested, @Nullable RegionLog log) {
    RegionCheckpoint.Builder result = RegionCheckpoint.newBuilder().setRegion(requested);
    if (log == null) {
      result.setErr(
          Error.newBuilder()
              .setMessage("the store does not observe the region")
              .setNotLeader(NotLeader.newBuilder().setRegionId(requested.getId())));
    } else if (log.region().getRegionEpoch().getVersion() != requested.getEpochVersion()) {
      result.setErr(
          Error.newBuilder()
              .setMessage("epoch not match")
              .setEpochNotMatch(EpochNotMatch.newBuilder().addCurrentRegions(log.region())));
    } else {
      result.setCheckpoint(log.checkpoint());
    }
    return result.build();
  }

  /** Returns whether the region needs resolved timestamps. */
  public boolean isObserving(long regionId) {
    TaskContext context = current;
    return context != null && context.regions.get(regionId) != null;
  }

  public boolean isEmpty() {
    TaskContext context = current;
    return context == null || context.regions.all().isEmpty();
  }

  /**
   * Called when every commit in the region's range up to the timestamp has been passed to
   * observers.
   */
  public void onResolved(Region region, long timestamp) {
    TaskContext context = current;
    RegionLog log = context == null ? null : context.regions.get(region.getId());
    if (log != null && log.hasRangeOf(region)) {
      log.onResolved(timestamp);
    }
  }

  @Override
  public void onApplied(List<AppliedBatch> batches) {
    TaskContext context = current;
    if (context != null) {
      batches.forEach(context.regions::onApplied);
    }
  }

  @Override
  public synchronized void onRoleChange(Region region, long term, boolean leader) {
    if (!leader) {
      onRegionRemoved(region);
      return;
    }
    leaderRegions.put(region.getId(), region);
    TaskContext context = current;
    if (context != null) {
      context.regions.add(region, context.task().resumeTs());
    }
  }

  @Override
  public synchronized void onRegionChange(Region region) {
    TaskContext context = current;
    if (leaderRegions.replace(region.getId(), region) != null && context != null) {
      context.regions.update(region, context.task().resumeTs());
    }
  }

  @Override
  public synchronized void onRegionRemoved(Region region) {
    leaderRegions.remove(region.getId());
    TaskContext context = current;
    if (context != null) {
      context.regions.remove(region.getId());
    }
  }

  /**
   * Signals the jobs to stop. The owner of the executor waits for them before it closes the store.
   */
  @Override
  public synchronized void close() {
    closed = true;
    TaskWatcher currentWatcher = watcher;
    if (currentWatcher != null) {
      currentWatcher.stop();
    }
    switchTo(null);
  }
}
