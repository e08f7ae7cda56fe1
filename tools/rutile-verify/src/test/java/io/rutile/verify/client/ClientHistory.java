package io.rutile.verify.client;

import static io.rutile.cli.testing.OneNode.LONG_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rutile.base.clock.Clock;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.Change;
import io.rutile.client.ClientOptions;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.client.TransactionListener;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.internal.route.Futures;
import io.rutile.client.pd.PdClient;
import io.rutile.verify.check.LinearizabilityChecker.Verdict;
import io.rutile.verify.workload.Connections;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Runs random calls from several clients, each with a different kind of executor, while the GC safe
 * point follows closely behind them. The test adds the faults. Owned by the test thread.
 *
 * <p>The seed decides the calls and faults but not their timing, so a replay is likely, not
 * certain.
 */
final class ClientHistory implements AutoCloseable {
  private static final Duration GC_STEP = Duration.ofMillis(100);

  /** The rarest required event happens about once a minute, and less often on a busy machine. */
  private static final Duration RARE_EVENT_TIMEOUT = Duration.ofMinutes(10);

  /** The client assumes that the safe point is more than a second old. */
  private static final int GC_LAG_STEPS = 15;

  private static final int COMMITS_PER_STEP = 5;

  private final ExecutorService callbacks = Executors.newSingleThreadExecutor();
  private final List<Rutile> clients = new ArrayList<>();
  private final List<Thread> threads = new ArrayList<>();
  private final Map<String, Integer> eventCounts = new ConcurrentHashMap<>();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final RawWorkload raw;
  private final Random seeds;
  private final TxnWorkload txns;
  private final TransferWorkload transfers;
  private final Watchers watchers;
  private final Queue<Long> safePointCandidates = new ArrayDeque<>();
  private volatile boolean stopping;

  /**
   * @param apiV2 whether the stores have keyspaces and TTLs
   */
  ClientHistory(String pdEndpoint, PdClient pd, boolean apiV2, long seed) {
    seeds = new Random(seed);
    raw = new RawWorkload(apiV2, this::recordEvent);
    ClientOptions withListener =
        OneNode.LONG_TIMEOUT_OPTIONS.withListener(
            new TransactionListener() {
              @Override
              public void onRetry(RutileClientException cause) {
                recordEvent("retry after " + cause.getClass().getSimpleName());
              }
            });
    ClientOptions options = apiV2 ? withListener.withKeyspace("DEFAULT") : withListener;
    Random rejections = new Random(seeds.nextLong());
    Executor overloaded =
        task -> {
          if (rejections.nextInt(4) == 0) {
            throw new RejectedExecutionException("the queue is full");
          }
          callbacks.execute(task);
        };
    clients.add(Rutile.connect(pdEndpoint, options));
    clients.add(Rutile.connect(pdEndpoint, options.withExecutor(Runnable::run)));
    clients.add(Rutile.connect(pdEndpoint, options.withExecutor(overloaded)));
    long firstTs = clients.getFirst().timestamp();
    txns = new TxnWorkload(firstTs, this::recordEvent);
    transfers = new TransferWorkload(clients, firstTs, this::recordEvent);
    watchers = new Watchers(clients, firstTs, callbacks, seeds.nextLong());
    for (Rutile db : clients) {
      repeat(random -> txns.runTransaction(db, random));
      repeat(random -> runRandomOperation(db, random));
      repeat(transfers::transfer);
    }
    repeat(_ -> advanceSafePoint(pd));
  }

  private void runRandomOperation(Rutile db, Random random) {
    switch (random.nextInt(16)) {
      case 0, 1 -> txns.runTransaction(db, random);
      case 2 -> raw.runBatchOperation(db.raw(), random);
      case 3, 4, 5, 6, 7, 8, 9 -> raw.runRegisterOperation(db.raw(), random);
      default -> txns.readSnapshot(db, random);
    }
  }

  /**
   * Advances the GC safe point. As in TiDB, it stays below the start_ts of every transaction that
   * may still commit. It also stays below every lock, because a watch's checkpoint does not pass a
   * lock. Snapshots are not protected.
   */
  private void advanceSafePoint(PdClient pd) {
    pause(GC_STEP);
    long watchedTs = watchers.checkpoint();
    safePointCandidates.add(Math.min(txns.oldestStartTs(), transfers.oldestStartTs()));
    if (safePointCandidates.size() <= GC_LAG_STEPS) {
      return;
    }
    long safePoint = Math.min(safePointCandidates.remove(), watchedTs);
    txns.safePoint.accumulateAndGet(safePoint, Math::max);
    Connections.withRetries(() -> PdClient.await(pd.updateGcSafePoint(safePoint)));
  }

  static void pause(Duration time) {
    Clock clock = Clock.system();
    assertThat(clock.awaitMonotonic(clock.monotonicNanos() + time.toNanos())).isTrue();
  }

  /** Runs a step repeatedly on a dedicated thread until the history ends. */
  void repeat(Consumer<Random> step) {
    Random random = new Random(seeds.nextLong());
    threads.add(
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              while (!stopping) {
                try {
                  step.accept(random);
                } catch (RuntimeException | AssertionError e) {
                  Throwable cause = Futures.unwrap(e);
                  if (!(cause instanceof UnavailableException
                      || cause instanceof UndeterminedException)) {
                    failures.add(cause);
                    stopping = true;
                  }
                }
              }
            }));
  }

  private void recordEvent(String event) {
    eventCounts.merge(event, 1, Integer::sum);
  }

  /** Lets the clients run for at least {@code time}, and until all these events have happened. */
  void run(Duration time, Set<String> events) {
    long endNanos = System.nanoTime() + time.toNanos();
    await()
        .atMost(time.plus(RARE_EVENT_TIMEOUT))
        .untilAsserted(() -> {
          if (!stopping) {
            assertThat(System.nanoTime() - endNanos).isPositive();
            assertThat(eventCounts.keySet()).containsAll(events);
          }
        });
  }

  /** Waits until transactions that begin from now on have committed. */
  void awaitProgress() {
    long sinceNanos = System.nanoTime();
    await()
        .atMost(LONG_TIMEOUT)
        .until(() -> stopping || txns.commitsBegunAfter(sinceNanos) >= COMMITS_PER_STEP);
  }

  /** Ends the history and checks it. The cluster must be healthy again. */
  void check() throws InterruptedException {
    stopping = true;
    for (Thread thread : threads) {
      assertThat(thread.join(LONG_TIMEOUT)).as("a call has not returned").isTrue();
    }
    System.out.println(
        "RESULT client history "
            + txns.recorded.size()
            + " transactions "
            + new TreeMap<>(eventCounts));
    if (!failures.isEmpty()) {
      throw new AssertionError("a client failed", failures.peek());
    }
    List<Change> feed = watchers.changes(clients.getFirst().timestamp());
    assertThat(TxnHistory.check(txns.recorded, feed).stream().limit(5).toList()).isEmpty();
    transfers.check();
    var registers = raw.check();
    assertThat(registers.verdict())
        .as("%s", registers.failedPartition())
        .isEqualTo(Verdict.LINEARIZABLE);
  }

  @Override
  public void close() {
    stopping = true;
    clients.forEach(Rutile::close);
    callbacks.close();
  }
}
