package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.watch.ChangeBuffer;
import io.rutile.client.internal.watch.RangeWatch;
import io.rutile.client.internal.watch.WatchGroup;
import io.rutile.verify.pairs.Change;
import io.rutile.verify.pairs.Delivery;
import io.rutile.verify.pairs.ResultChecker;
import io.rutile.verify.pairs.View;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Applications that watch key ranges through the Java client's own watch logic: one on all keys,
 * and one on a part of each transactional table. When a watch ends with an error, its application
 * starts over.
 */
final class TableWatchers {
  private static final long MAX_POLL_NANOS = 400 * World.MILLI;
  private static final long MAX_RESTART_NANOS = 4 * World.SECOND;
  private static final long LIMIT_BYTES_BESIDE_TIKV = 4 << 20;

  private final TableCluster cluster;
  private final World world;
  private final ResultChecker checker;
  private final SplittableRandom random;
  private final SimFeeds feeds;
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final WatchGroup group;
  private final List<Watcher> watchers = new ArrayList<>();
  private boolean closed;

  TableWatchers(TableCluster cluster, ResultChecker checker, SplittableRandom random) {
    this.cluster = cluster;
    this.world = cluster.world();
    this.checker = checker;
    this.random = random;
    this.feeds = new SimFeeds(cluster);
    // TiKV does not advance its resolved ts on request, so each refill of a full buffer takes a
    // second. A tiny one would need minutes for another workload's large transaction.
    long limitBytes = 4 * MovementStore.Settings.quota(random);
    this.group =
        new WatchGroup(
            feeds, tasks::add, cluster.coverage.hasTikv() ? LIMIT_BYTES_BESIDE_TIKV : limitBytes);
    watchers.add(new Watcher(KeyRange.ALL, cluster.layout.keys()));
    for (Table table : cluster.layout.txnTables()) {
      byte[] start =
          Latin1.bytes(
              RandomChoices.oneOf(random, table.keys().subList(0, table.keys().size() - 2)));
      watchers.add(new Watcher(new KeyRange(start, table.range().end()), table.keys()));
    }
  }

  void start() {
    world.startDaemon(
        "watchers",
        self -> {
          long tickNanos = world.now();
          while (!closed) {
            feeds.poll();
            if (world.now() >= tickNanos) {
              tickNanos = world.now() + World.SECOND;
              group.tick();
            }
            watchers.forEach(Watcher::consume);
            while (!tasks.isEmpty()) {
              tasks.remove().run();
            }
            self.sleep(random.nextLong(MAX_POLL_NANOS));
          }
        });
  }

  /** Adds a watch on all keys that resumes from an old checkpoint. */
  void watchFrom(long timestamp) {
    Watcher resumed = new Watcher(KeyRange.ALL, cluster.layout.keys());
    resumed.open(timestamp);
    watchers.add(resumed);
  }

  /** Whether every watch has either delivered all changes up to the timestamp or ended. */
  boolean haveReached(long timestamp) {
    return watchers.stream()
        .allMatch(
            watcher -> watcher.watch == null || watcher.watch.buffer().checkpoint() >= timestamp);
  }

  void close() {
    closed = true;
    watchers.forEach(Watcher::end);
    feeds.close();
  }

  private final class Watcher {
    private final KeyRange range;
    private final List<String> tableKeys;

    /** The client does not hold GC back, but its application may. */
    private final boolean holdsGc = random.nextInt(4) > 0 || !cluster.coverage.expectsRejections();

    private @Nullable RangeWatch watch;
    private SequencedSet<Delivery> delivered = new LinkedHashSet<>();
    private long fromTs;
    private long heldTs = Long.MAX_VALUE;
    private long restartNanos;

    /**
     * @param tableKeys the keys of the tables that the range overlaps
     */
    Watcher(KeyRange range, List<String> tableKeys) {
      this.range = range;
      this.tableKeys = tableKeys;
    }

    void open(long timestamp) {
      fromTs = timestamp;
      watch = new RangeWatch(group, range.start(), range.end(), fromTs);
      group.add(watch);
    }

    void consume() {
      if (watch == null && world.now() >= restartNanos) {
        open(world.timestamp());
      }
      if (watch == null) {
        return;
      }
      ChangeBuffer buffer = watch.buffer();
      try {
        for (var next = buffer.poll(); next != null; next = buffer.poll()) {
          onChange(next.version());
        }
        hold(buffer.checkpoint());
      } catch (SimFeeds.WatchRejected | RequestException e) {
        onError(String.valueOf(e.getMessage()), buffer.checkpoint());
      }
    }

    private void hold(long timestamp) {
      cluster.gc.releaseHold(heldTs);
      heldTs = holdsGc ? timestamp : Long.MAX_VALUE;
      cluster.gc.acquireHold(heldTs);
    }

    private void onChange(io.rutile.client.internal.watch.Version change) {
      Delivery delivery =
          new Delivery(
              Latin1.text(change.key()),
              change.commitTs(),
              Optional.ofNullable(change.value()).map(Latin1::text));
      if (cluster.isForeign(delivery.key())) {
        return;
      }
      require(
          delivery.commitTs() > fromTs
              && (delivered.isEmpty() || delivered.getLast().commitTs() <= delivery.commitTs())
              && delivered.add(delivery),
          "a watch delivered a change twice or out of order: " + delivery);
    }

    private void onError(String error, long checkpoint) {
      if (!cluster.layout.hasTransactions()) {
        require(error.contains("no transactional keys"), "a watch was refused: " + error);
        checker.reportRawKeysRefusal(View.WATCH, tableKeys);
      } else if (error.contains("GC safe point")) {
        require(cluster.gc.safePoint() > checkpoint, "a watch ended early: " + error);
        checker.reportRefusal(Change.GC_PAST_READER, View.WATCH);
      } else {
        long now = world.timestamp();
        checker.reportBulkChangeRefusal(View.WATCH, tableKeys, checkpoint, now, now, error);
      }
      end();
      restartNanos = world.now() + random.nextLong(MAX_RESTART_NANOS);
    }

    void end() {
      if (watch != null) {
        long checkpoint = watch.buffer().checkpoint();
        checker.reportChanges(
            View.WATCH, inRange(cluster.layout.txnKeys()), fromTs, checkpoint, delivered);
        checker.reportNoRawKeys(View.WATCH, inRange(cluster.layout.rawKeys()), fromTs, checkpoint);
        group.remove(watch);
        watch.buffer().close();
        watch = null;
        delivered = new LinkedHashSet<>();
        hold(Long.MAX_VALUE);
      }
    }

    private List<String> inRange(List<String> keys) {
      return keys.stream()
          .filter(key -> Bytes.inRange(Latin1.bytes(key), range.start(), range.end()))
          .toList();
    }
  }
}
