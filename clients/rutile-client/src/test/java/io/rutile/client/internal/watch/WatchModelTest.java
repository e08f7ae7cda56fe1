package io.rutile.client.internal.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.RequestException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that watches deliver exactly the history of a {@link ModelCluster}, under any of its
 * faults.
 */
class WatchModelTest {
  private static final int SEEDS = 100;
  private static final int STEPS = 2_000;
  private static final int STEPS_PER_TICK = 100;
  private static final int MAX_CATCH_UP_STEPS = 1_000_000;

  /** An upper bound on the size of a change in the model. */
  private static final long CHANGE_BYTES = MemoryTracker.OVERHEAD_BYTES + 10;

  private final Queue<Runnable> watchThreadTasks = new ArrayDeque<>();
  private final List<Reader> readers = new ArrayList<>();
  private SplittableRandom random;
  private ModelCluster cluster;
  private WatchGroup group;
  private long limitBytes;
  private long steps;

  private void start(long seed, long limit) {
    watchThreadTasks.clear();
    readers.clear();
    steps = 0;
    random = new SplittableRandom(seed);
    cluster = new ModelCluster(random.split());
    limitBytes = limit;
    group = new WatchGroup(cluster, watchThreadTasks::add, limit);
  }

  private void forSeeds(int count, LongConsumer run) {
    Long replaySeed = Long.getLong("rutile.seed");
    long first = Long.getLong("rutile.from", 0);
    for (long seed :
        replaySeed == null
            ? LongStream.range(first, first + count).toArray()
            : new long[] {replaySeed}) {
      try {
        run.accept(seed);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  @Test
  void everyWatchDeliversTheHistoryInOrderWithinTheMemoryLimit() {
    forSeeds(SEEDS, this::runWithFaults);
  }

  @Test
  @Tag("night")
  void everyWatchDeliversTheHistoryForManyMoreSeeds() {
    forSeeds(30 * SEEDS, this::runWithFaults);
  }

  private void runWithFaults(long seed) {
    start(seed, new long[] {0, 4 * CHANGE_BYTES, 25 * CHANGE_BYTES, 1 << 20}[(int) (seed & 3)]);
    for (int i = 0; i < STEPS; i++) {
      int roll = random.nextInt(400);
      if (roll < 8) {
        cluster.write();
      } else if (roll < 16) {
        cluster.heartbeatOrOverwriteLock();
      } else if (roll < 19) {
        cluster.splitOrMerge();
      } else if (roll < 21) {
        cluster.failOver();
      } else if (roll < 23 && readers.size() < 3) {
        int from = random.nextInt(ModelCluster.KEYS);
        int to = random.nextInt(from, ModelCluster.KEYS) + 1;
        readers.add(new Reader(from, to, random.nextLong(cluster.timestamp())));
      } else if (roll < 60 && !readers.isEmpty()) {
        readers.get(random.nextInt(readers.size())).readOrResume();
      }
      step();
    }
    readers.forEach(this::catchUp);
    readers.forEach(Reader::close);
    assertThat(group.usedBytes()).hasValue(0);
    assertThat(cluster.subscriptions()).isZero();
  }

  @Test
  void stalledConsumerIsUnsubscribedAndDoesNotBlockOthers() {
    start(1, 10 * CHANGE_BYTES);
    Reader stopped = new Reader(0, ModelCluster.KEYS, 0);
    Reader running = new Reader(0, ModelCluster.KEYS, 0);
    readers.addAll(List.of(stopped, running));
    for (int i = 0; i < 100; i++) {
      cluster.write();
      catchUp(running);
    }
    assertThat(cluster.subscriptions()).isOne();
    catchUp(stopped);
    assertThat(stopped.received).hasSizeGreaterThan(100).isEqualTo(running.received);
  }

  @Test
  void regionsThatMergeShareOneSubscriptionAgain() {
    forSeeds(
        60,
        seed -> {
          start(seed, 1 << 20);
          Reader reader = new Reader(0, ModelCluster.KEYS, 0);
          for (int i = 0; i < 20; i++) {
            cluster.splitOrMerge();
            catchUp(reader);
          }
          cluster.mergeAll();
          catchUp(reader);
          catchUp(reader);
          assertThat(cluster.subscriptions()).isOne();
        });
  }

  @Test
  void watchOvertakenByGcFailsWithoutSkippingChanges() {
    start(2, 10 * CHANGE_BYTES);
    Reader slow = new Reader(0, ModelCluster.KEYS, 0);
    readers.add(slow);
    for (int i = 0; i < 10_000; i++) {
      if (i % 100 == 0) {
        cluster.write();
      }
      step();
    }
    cluster.safePoint = cluster.timestamp();
    assertThatThrownBy(() -> catchUp(slow))
        .matches(
            failure -> RequestException.hasKind(failure, RequestException.Kind.SNAPSHOT_TOO_OLD));
    assertThat(slow.received).isNotEmpty();
    slow.verify();
  }

  @Test
  void aCommitAtOrBelowTheResolvedTsFailsTheWatchUnlessItPrecedesTheWatch() {
    start(3, 1 << 20);
    long fromTs = cluster.timestamp();
    Reader reader = new Reader(0, ModelCluster.KEYS, fromTs);
    catchUp(reader);
    cluster.publishCommitAt(fromTs);
    catchUp(reader);
    cluster.publishCommitAt(reader.watch.buffer().checkpoint());
    assertThatThrownBy(() -> catchUp(reader))
        .matches(
            failure -> RequestException.hasKind(failure, RequestException.Kind.MISSED_CHANGES));
  }

  private void step() {
    cluster.step();
    if (++steps % STEPS_PER_TICK == 0) {
      group.tick();
    }
    while (!watchThreadTasks.isEmpty() && random.nextInt(4) > 0) {
      watchThreadTasks.remove().run();
    }
    assertThat(group.usedBytes().get()).isBetween(0L, limitBytes + readers.size() * CHANGE_BYTES);
  }

  private void catchUp(Reader reader) {
    long target = cluster.timestamp();
    for (int i = 0; reader.watch.buffer().checkpoint() < target; i++) {
      assertThat(i).as("steps without catching up").isLessThan(MAX_CATCH_UP_STEPS);
      step();
      reader.read();
    }
    reader.verify();
  }

  /** An application that watches a range, and sometimes restarts from its checkpoint. */
  private final class Reader {
    final byte[] start;
    final byte[] end;
    final long fromTs;
    final List<Version> received = new ArrayList<>();
    RangeWatch watch;
    boolean betweenCommits = true;

    Reader(int from, int to, long fromTs) {
      this.start = ModelCluster.bound(from);
      this.end = ModelCluster.bound(to);
      this.fromTs = fromTs;
      open(fromTs);
    }

    void open(long timestamp) {
      watch = new RangeWatch(group, start, end, timestamp);
      group.add(watch);
    }

    void close() {
      watch.buffer().close();
      group.remove(watch);
    }

    void read() {
      ChangeBuffer.Delivery delivery = watch.buffer().poll();
      if (delivery != null) {
        long commitTs = delivery.version().commitTs();
        boolean newCommit =
            received.isEmpty() || received.get(received.size() - 1).commitTs() < commitTs;
        assertThat(newCommit)
            .as("the previous change was last in its commit")
            .isEqualTo(betweenCommits);
        received.add(delivery.version());
        betweenCommits = delivery.lastInCommit();
      }
    }

    void readOrResume() {
      read();
      verify();
      if (betweenCommits && random.nextInt(30) == 0) {
        watch.buffer().close();
        for (int i = 0; i < 30; i++) {
          step(); // The watch thread has not seen the close yet.
        }
        close();
        open(watch.buffer().checkpoint());
      }
    }

    /**
     * Asserts that the reader has received a prefix of the history, including everything up to its
     * checkpoint.
     */
    void verify() {
      List<Version> expected =
          cluster.history.stream()
              .filter(version ->
                  version.commitTs() > fromTs
                      && Bytes.inRange(version.key().toByteArray(), start, end))
              .toList();
      long checkpoint = watch.buffer().checkpoint();
      int minReceived =
          (int) expected.stream().filter(version -> version.commitTs() <= checkpoint).count();
      assertThat(received.size()).isBetween(minReceived, expected.size());
      assertThat(received).isEqualTo(expected.subList(0, received.size()));
    }
  }
}
