package io.rutile.backup.log;

import io.rutile.backup.log.LogTasks.Task;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Storages;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.metric.Readings;
import io.rutile.engine.api.Cf;
import io.rutile.proto.logbackuppb.FlushEvent;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.ReadGuard.KeyRange;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.region.observe.RegionObserver;
import io.rutile.store.RegionStatus;
import io.rutile.store.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the changes of the regions that this store leads while a task asks for it. One task runs at
 * a time, as BR has it.
 *
 * <p>Changes are noted where they are applied; the thread {@code log-backup} does all else: it
 * looks for tasks, reads regions that are new to it, and writes what was noted every few minutes,
 * or sooner when it is much. While the storage refuses, nothing counts as logged; when there is no
 * more room, regions are forgotten and read again later. So the log has everything up to its
 * checkpoint, some of it perhaps twice.
 */
public final class LogBackup implements RegionObserver, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LogBackup.class);
  private static final long TURN_NANOS = 1_000_000_000L;

  /** How often the placement driver is asked for tasks. */
  private static final long LOOK_NANOS = 3_000_000_000L;

  /** How often stores are asked how far they are, in the time from one flush to the next. */
  private static final int LOOKS_A_FLUSH = 10;

  /** How much more than its limit the memory may hold while the storage refuses. */
  private static final int OVERDRAFT = 2;

  /**
   * What a log works with; all of it belongs to the caller.
   *
   * @param cluster what it asks of the rest of the cluster
   * @param onFirst told when regions are followed that were not
   */
  public record Parts(
      Store store, TaskBoard board, LogCluster cluster, Clock clock, Runnable onFirst) {}

  private final Map<Long, Region> led = new ConcurrentHashMap<>();
  private final Map<Long, RegionLog> logs = new ConcurrentHashMap<>();
  private final AtomicLong bytes = new AtomicLong();
  private final List<Consumer<List<FlushEvent>>> listeners = new CopyOnWriteArrayList<>();
  private final AtomicReference<@Nullable CompletableFuture<String>> asked =
      new AtomicReference<>();
  private final LogReadings readings = new LogReadings(logs.values(), bytes::get);
  private volatile LogSettings settings;
  private volatile @Nullable Task task;
  private volatile @Nullable Thread thread;
  private long flushedNanos;
  private long lookedNanos;
  private long comparedNanos;

  public LogBackup(LogSettings settings) {
    this.settings = settings;
  }

  public void setSettings(LogSettings changed) {
    settings = changed;
  }

  public void start(Parts parts) {
    Thread started = Thread.ofPlatform().daemon().name("log-backup").unstarted(() -> run(parts));
    thread = started;
    started.start();
  }

  /** Whether this store takes part in tasks, by {@code log-backup.enable}. */
  public boolean isEnabled() {
    return thread != null;
  }

  public Readings readings() {
    return readings;
  }

  private void run(Parts parts) {
    String told = "";
    lookedNanos = parts.clock().monotonicNanos() - LOOK_NANOS;
    comparedNanos = parts.clock().monotonicNanos();
    do {
      try {
        turn(parts);
        readings.onTurn(false);
        told = "";
      } catch (RuntimeException e) {
        readings.onTurn(true);
        String text = String.valueOf(e.getMessage());
        if (!text.equals(told)) {
          LOG.warn("changes cannot be logged now", e);
          Task current = task;
          if (current != null) {
            report(parts, current, e);
          }
        }
        told = text;
      }
    } while (parts.clock().awaitMonotonic(parts.clock().monotonicNanos() + pauseNanos()));
  }

  private long pauseNanos() {
    return task == null ? LOOK_NANOS : TURN_NANOS;
  }

  private static void report(Parts parts, Task task, RuntimeException failure) {
    try {
      new LogTasks(parts.board())
          .setError(
              task.name(),
              parts.store().storeId(),
              String.valueOf(failure.getMessage()),
              parts.clock().wallMillis());
    } catch (RuntimeException e) {
      LOG.warn("nor can that be told", e);
    }
  }

  private void turn(Parts parts) {
    LogTasks tasks = new LogTasks(parts.board());
    long now = parts.clock().monotonicNanos();
    if (now - lookedNanos >= LOOK_NANOS) {
      List<Task> all = tasks.all();
      readings.onTasks(all);
      change(parts, all.stream().filter(one -> !one.paused()).findFirst().orElse(null));
      lookedNanos = now;
    }
    Task current = task;
    if (current == null) {
      answer("no task runs");
      return;
    }
    follow(parts, tasks, current);
    if (asked.get() != null
        || bytes.get() > settings.bytesMax()
        || now - flushedNanos >= settings.flushInterval().toNanos()) {
      flush(parts, tasks, current);
    }
    for (RegionLog log : logs.values()) {
      if (!log.isScanned()) {
        scan(parts, tasks, current, log);
      }
    }
    boolean first = led.values().stream().anyMatch(region -> region.getStartKey().isEmpty());
    if (first && now - comparedNanos >= settings.flushInterval().toNanos() / LOOKS_A_FLUSH) {
      comparedNanos = now;
      compare(parts, tasks, current);
    }
  }

  /** Begins with a task that was not there, and ends one that is no more. */
  private void change(Parts parts, @Nullable Task found) {
    Task before = task;
    if (before != null && (found == null || !before.info().equals(found.info()))) {
      task = null;
      logs.clear();
      bytes.set(0);
      parts.cluster().hold(before.name(), 0);
    }
    if (task == null) {
      flushedNanos = parts.clock().monotonicNanos();
    }
    task = found;
  }

  /** Takes on the regions of the task that this store leads by now. */
  private void follow(Parts parts, LogTasks tasks, Task of) {
    List<Region> others =
        led.values().stream()
            .filter(region -> !logs.containsKey(region.getId()) && overlaps(region, of.ranges()))
            .toList();
    if (others.isEmpty()) {
      return;
    }
    boolean first = logs.isEmpty();
    long since = Math.max(of.info().getStartTs(), tasks.globalCheckpoint(of.name()));
    for (Region region : others) {
      logs.put(region.getId(), new RegionLog(region, since));
      if (led.get(region.getId()) != region) {
        logs.remove(region.getId()); // it has changed or gone meanwhile, and nobody would say so
      }
    }
    if (first) {
      parts.onFirst().run();
    }
  }

  /** One store finds out how far all of them are: the one that leads the first region. */
  private static void compare(Parts parts, LogTasks tasks, Task of) {
    OptionalLong reached = parts.cluster().checkpoint(of.ranges());
    if (reached.isPresent()
        && Long.compareUnsigned(reached.getAsLong(), tasks.globalCheckpoint(of.name())) > 0) {
      try (ObjectStorage storage = Storages.open(of.info().getStorage())) {
        storage.write(
            "v1/global_checkpoint/central_global.ts", LogFlush.littleEndian(reached.getAsLong()));
      }
      tasks.setGlobalCheckpoint(of.name(), reached.getAsLong());
    }
  }

  private static boolean overlaps(Region region, List<KeyRange> ranges) {
    byte[] start = region.getStartKey().toByteArray();
    byte[] end = region.getEndKey().toByteArray();
    return ranges.stream().anyMatch(range -> Bytes.overlap(start, end, range.start(), range.end()));
  }

  private void scan(Parts parts, LogTasks tasks, Task of, RegionLog log) {
    RegionStatus status = parts.store().region(log.region().getId()).orElse(null);
    if (status == null || !log.isOfEpoch(status.region())) {
      return;
    }
    log.begin();
    try (RegionSnapshot snapshot =
        parts
            .store()
            .snapshot(RegionContext.of(status.context()), ReadGuard.LEADER)
            .toCompletableFuture()
            .join()) {
      LogScan.run(
          snapshot,
          log.checkpoint(),
          changes -> {
            bytes.addAndGet(log.add(changes));
            if (bytes.get() > settings.bytesMax()) {
              flush(parts, tasks, of);
            }
          });
      log.onScanned();
    }
  }

  private void flush(Parts parts, LogTasks tasks, Task of) {
    List<RegionLog.Taken> taken = new ArrayList<>();
    logs.values().forEach(log -> taken.add(log.take()));
    if (taken.isEmpty()) {
      answer("this store leads nothing of the task");
      return;
    }
    long checkpoint =
        taken.stream().mapToLong(RegionLog.Taken::reached).min().orElse(of.info().getStartTs());
    try (ObjectStorage storage = Storages.open(of.info().getStorage())) {
      new LogFlush(
              storage,
              parts.store().storeId(),
              parts.cluster().timestamp(),
              LogCipher.of(of.info().getSecurityConfig()))
          .write(taken, checkpoint);
    } catch (RuntimeException e) {
      taken.forEach(one -> one.region().giveBack(one.changes()));
      answer(String.valueOf(e.getMessage()));
      throw e;
    }
    List<FlushEvent> events = new ArrayList<>();
    for (RegionLog.Taken one : taken) {
      one.region().onLogged(one.reached());
      bytes.addAndGet(-one.changes().stream().mapToLong(LogChange::bytes).sum());
      events.add(event(one.region()));
    }
    flushedNanos = parts.clock().monotonicNanos();
    listeners.forEach(listener -> listener.accept(events));
    parts.cluster().hold(of.name(), checkpoint - 1);
    tasks.setStoreCheckpoint(of.name(), parts.store().storeId(), checkpoint);
    answer("");
  }

  private void answer(String error) {
    CompletableFuture<String> waiting = asked.getAndSet(null);
    if (waiting != null) {
      waiting.complete(error);
    }
  }

  private static FlushEvent event(RegionLog log) {
    return FlushEvent.newBuilder()
        .setStartKey(log.region().getStartKey())
        .setEndKey(log.region().getEndKey())
        .setCheckpoint(log.checkpoint())
        .build();
  }

  /** Writes what there is soon. The stage completes with why not, or with nothing. */
  public CompletableFuture<String> flushNow() {
    CompletableFuture<String> wanted = new CompletableFuture<>();
    CompletableFuture<String> before = asked.getAndUpdate(one -> one == null ? wanted : one);
    return before == null ? wanted : before;
  }

  /** The task that runs here; empty for none. */
  public String taskName() {
    Task current = task;
    return current == null ? "" : current.name();
  }

  /**
   * Hears of each flush, and at once of how far regions are.
   *
   * @return ends that
   */
  public Runnable subscribe(Consumer<List<FlushEvent>> listener) {
    listeners.add(listener);
    listener.accept(logs.values().stream().map(LogBackup::event).toList());
    return () -> listeners.remove(listener);
  }

  /** A region that this store leads: in which epoch, and up to when it is logged. */
  public record Reached(Region region, long checkpoint) {}

  public @Nullable Reached reached(long regionId) {
    RegionLog log = logs.get(regionId);
    return log == null ? null : new Reached(log.region(), log.checkpoint());
  }

  public boolean follows(long regionId) {
    return logs.containsKey(regionId);
  }

  public boolean isEmpty() {
    return logs.isEmpty();
  }

  public void onResolved(Region region, long timestamp) {
    RegionLog log = logs.get(region.getId());
    if (log != null && log.isOfEpoch(region)) {
      log.onResolved(timestamp);
    }
  }

  @Override
  public void onApplied(List<AppliedBatch> batches) {
    Task current = task;
    if (current == null) {
      return;
    }
    for (AppliedBatch batch : batches) {
      RegionLog log = logs.get(batch.region().getId());
      if (log == null) {
        continue;
      }
      if (bytes.get() > OVERDRAFT * settings.bytesMax()) {
        bytes.addAndGet(-log.forget());
        continue;
      }
      List<LogChange> changes = new ArrayList<>();
      for (Modify modify : batch.modifies()) {
        if (modify instanceof Modify.Put put && isWanted(put, current.ranges())) {
          changes.add(new LogChange(put.cf(), put.key(), put.value()));
        }
      }
      bytes.addAndGet(log.add(changes));
    }
  }

  private static boolean isWanted(Modify.Put put, List<KeyRange> ranges) {
    boolean changes =
        put.cf() == Cf.DEFAULT
            || (put.cf() == Cf.WRITE
                && put.value().length > 0
                && (put.value()[0] == 'P' || put.value()[0] == 'D'));
    return changes
        && ranges.stream().anyMatch(range -> Bytes.inRange(put.key(), range.start(), range.end()));
  }

  @Override
  public void onRoleChange(Region region, long term, boolean leader) {
    if (leader) {
      led.put(region.getId(), region);
    } else {
      onRegionRemoved(region);
    }
  }

  /** Another range is read from where the old one was logged up to. */
  @Override
  public void onRegionChange(Region region) {
    led.computeIfPresent(region.getId(), (id, known) -> region);
    logs.computeIfPresent(
        region.getId(),
        (id, log) -> {
          if (log.isOfEpoch(region)) {
            return log;
          }
          bytes.addAndGet(-log.forget());
          return null;
        });
  }

  /** Whoever leads it next begins at the checkpoint of the whole cluster. */
  @Override
  public void onRegionRemoved(Region region) {
    led.remove(region.getId());
    RegionLog log = logs.remove(region.getId());
    if (log != null) {
      bytes.addAndGet(-log.forget());
    }
  }

  @Override
  public void close() {
    Thread running = thread;
    if (running != null) {
      running.interrupt();
      try {
        running.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
