package io.rutile.bench.oltp;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/** The concurrent sessions on one cluster, each on a virtual thread. Owned by: the caller. */
final class Sessions {
  private final Database database;
  private final int count;
  private final int rows;
  private final SplittableRandom seeds;
  private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();

  Sessions(Database database, int count, int rows, long seed) {
    this.database = database;
    this.count = count;
    this.rows = rows;
    this.seeds = new SplittableRandom(seed);
  }

  void createTables() {
    database.split(Table.ALL.stream().map(Table::prefix).toList());
    runInEachSession((session, sessionIndex) -> session.insertRows(sessionIndex, count));
  }

  /** Splits the tables' rows and indexes evenly into about this many regions. */
  void split(int regions) {
    int rangeCount = Math.ceilDiv(regions, 2 * Table.ALL.size());
    Set<ByteString> keys = new TreeSet<>(ByteString.unsignedLexicographicalComparator());
    for (Table table : Table.ALL) {
      for (long rangeIndex = 0; rangeIndex < rangeCount; rangeIndex++) {
        int id = (int) (rangeIndex * rows / rangeCount);
        keys.add(table.rowKey(id));
        keys.add(table.indexKey(new Table.Row(id, ByteString.EMPTY, ByteString.EMPTY), 0));
      }
    }
    database.split(List.copyOf(keys));
  }

  /**
   * Runs the load and returns the number of committed transactions.
   *
   * @param rate transactions per second, or 0 for no limit
   */
  long run(SysbenchWorkload load, long nanos, int rate) {
    Clock clock = Clock.system();
    long start = clock.monotonicNanos();
    long intervalNanos = rate == 0 ? 0 : TimeUnit.SECONDS.toNanos(1) / rate;
    AtomicLong nextDue = new AtomicLong(start);
    AtomicLong committed = new AtomicLong();
    runInEachSession((session, _) -> {
      while (failure.get() == null) {
        long due = nextDue.getAndAdd(intervalNanos);
        if (Math.max(due, clock.monotonicNanos()) - start >= nanos || !clock.awaitMonotonic(due)) {
          return;
        }
        if (session.run(load)) {
          committed.incrementAndGet();
        }
      }
    });
    return committed.get();
  }

  /** Runs {@code work} in every session, and waits for all of them and their background commits. */
  private void runInEachSession(ObjIntConsumer<Session> work) {
    try (ExecutorService commits = Executors.newVirtualThreadPerTaskExecutor();
        ExecutorService sessions = Executors.newVirtualThreadPerTaskExecutor()) {
      Executor background = task -> commits.execute(() -> recordFailure(task));
      for (int i = 0; i < count; i++) {
        int sessionIndex = i;
        Session session = new Session(database, rows, seeds.split(), background);
        sessions.execute(() -> recordFailure(() -> work.accept(session, sessionIndex)));
      }
    }
    RuntimeException first = failure.get();
    if (first != null) {
      throw first;
    }
  }

  private void recordFailure(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      failure.compareAndSet(null, e);
    }
  }
}
