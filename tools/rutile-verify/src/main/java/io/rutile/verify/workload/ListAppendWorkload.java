package io.rutile.verify.workload;

import static io.rutile.verify.workload.Connections.withRetries;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.client.Snapshot;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UndeterminedException;
import io.rutile.verify.check.ListAppendChecker;
import io.rutile.verify.check.ListAppendChecker.Attempt;
import io.rutile.verify.check.Operation;
import io.rutile.verify.check.TimestampReplayChecker;
import io.rutile.verify.check.Transaction;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The list-append workload. One client for each commit mode appends to lists in all regions, while
 * another client reads them from leaders, followers and stale replicas. Every attempt is recorded,
 * and the history is checked for snapshot isolation at the end. The outcome of an undetermined
 * commit is found by looking for its element in the lists.
 */
public final class ListAppendWorkload {
  private static final int LIVE_KEYS = 12;
  private static final int KEYS_PER_TRANSACTION = 3;

  /** The window of live keys advances after this many commits, which keeps the lists short. */
  private static final int COMMITS_PER_KEY = 20;

  private static final long PAUSE_MILLIS = 5;
  private static final long UNDETERMINED = -1;

  /**
   * The result of a run.
   *
   * @param undetermined the number of commits that ended with an unknown outcome
   */
  public record Result(int attempts, int commits, int undetermined, List<String> anomalies) {}

  /** One attempt, filled in by its client's thread. */
  private static final class TxnRecord {
    final long beginNanos = System.nanoTime();
    final Map<String, List<String>> reads = new HashMap<>();
    final Set<String> appended = new HashSet<>();
    boolean readsSnapshot = true;
    boolean stale;
    long startTs;
    long commitTs;
    long endNanos = Operation.OPEN;

    String element() {
      return Long.toString(startTs, Character.MAX_RADIX);
    }
  }

  private final Rutile db;
  private final String name;
  private final Clients clients;
  private final Queue<TxnRecord> history = new ConcurrentLinkedQueue<>();
  private final Map<CommitMode, AtomicInteger> commits = new HashMap<>();

  /**
   * @param name a unique name, used in the workload's keys
   */
  public ListAppendWorkload(Rutile db, String name, Clients clients) {
    this.clients = clients;
    this.db = db;
    this.name = name;
    CommitMode.ALL.forEach(mode -> commits.put(mode, new AtomicInteger()));
  }

  public void start(long seed) {
    SplittableRandom seeds = new SplittableRandom(seed);
    commits.forEach((mode, count) -> {
      SplittableRandom random = seeds.split();
      clients.start("append", () -> attempt(record -> append(record, mode, count, random)));
    });
    SplittableRandom random = seeds.split();
    clients.start("read-lists", () -> attempt(record -> read(record, random)));
  }

  /** The lowest number of commits in any commit mode. */
  public int fewestCommits() {
    clients.check();
    return commits.values().stream().mapToInt(AtomicInteger::get).min().orElseThrow();
  }

  private int allCommits() {
    return commits.values().stream().mapToInt(AtomicInteger::get).sum();
  }

  private void attempt(Consumer<TxnRecord> work) throws InterruptedException {
    TxnRecord record = new TxnRecord();
    try {
      work.accept(record);
    } catch (UndeterminedException e) {
      record.commitTs = UNDETERMINED;
    } catch (RutileClientException e) {
      if (!Clients.isTolerable(e)) {
        throw e;
      }
    }
    if (record.startTs != 0) {
      history.add(record);
    }
    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
  }

  /** Runs one appending transaction. A third of them stay in one region, where 1PC is possible. */
  private void append(
      TxnRecord record, CommitMode mode, AtomicInteger count, SplittableRandom random) {
    // With a short timeout, a failover ends some commits as undetermined.
    Duration timeout = Duration.ofMillis(random.nextBoolean() ? 500 : 20_000);
    int stride = random.nextInt(3) == 0 ? Keys.SPLITS.size() + 1 : 1;
    int first = allCommits() / COMMITS_PER_KEY + random.nextInt(LIVE_KEYS);
    try (var txn = db.begin(mode.options().withTimeout(timeout))) {
      record.startTs = txn.startTimestamp();
      record.readsSnapshot = !mode.pessimistic();
      for (int i = 0; i < KEYS_PER_TRANSACTION; i++) {
        Bytes key = key(first + i * stride);
        List<String> list = parse(txn.get(key));
        record.reads.put(key.toUtf8(), list);
        if (i == 0 || random.nextBoolean()) {
          txn.put(key, Bytes.of(format(list, record.element())));
          record.appended.add(key.toUtf8());
        }
      }
      record.commitTs = txn.commit();
      record.endNanos = System.nanoTime();
      count.incrementAndGet();
    }
  }

  private void read(TxnRecord record, SplittableRandom random) {
    int kind = random.nextInt(3);
    record.stale = kind == 0;
    Snapshot snapshot =
        record.stale
            ? db.staleSnapshot(Duration.ofMillis(random.nextInt(1, 3_000)))
            : db.snapshot();
    int first = allCommits() / COMMITS_PER_KEY;
    List<Bytes> keys = IntStream.range(first, first + LIVE_KEYS).mapToObj(this::key).toList();
    Map<Bytes, Bytes> found = (kind == 1 ? snapshot.withFollowerReads() : snapshot).getAll(keys);
    record.startTs = snapshot.timestamp();
    keys.forEach(key -> record.reads.put(key.toUtf8(), parse(Optional.ofNullable(found.get(key)))));
  }

  /** Ends the clients and checks the history. The cluster must be available. */
  public Result end() {
    clients.end();
    Set<String> keys = new TreeSet<>();
    history.forEach(record -> keys.addAll(record.reads.keySet()));
    // Locking every key settles the transactions whose requests may still be in flight.
    withRetries(() ->
        db.run(
            TransactionOptions.PESSIMISTIC,
            txn -> txn.getAll(keys.stream().map(Bytes::of).toList())));
    long now = withRetries(db::timestamp);
    Map<String, List<String>> finalLists = new HashMap<>();
    keys.forEach(key -> finalLists.put(key, listAt(key, now)));
    List<TxnRecord> undetermined =
        history.stream().filter(r -> r.commitTs == UNDETERMINED).toList();
    undetermined.forEach(record -> record.commitTs = findCommitTs(record, now));

    List<String> anomalies =
        new ArrayList<>(
            ListAppendChecker.check(
                history.stream().map(ListAppendWorkload::asAttempt).toList(), finalLists));
    TimestampReplayChecker.check(history.stream().map(ListAppendWorkload::asTransaction).toList())
        .forEach(violation -> anomalies.add(violation.toString()));
    return new Result(history.size(), allCommits(), undetermined.size(), anomalies);
  }

  /** The first timestamp at which the attempt's element is visible; 0 if it never is. */
  private long findCommitTs(TxnRecord record, long now) {
    String key = record.appended.iterator().next();
    if (!listAt(key, now).contains(record.element())) {
      return 0;
    }
    long absent = record.startTs;
    long present = now;
    while (present - absent > 1) {
      long middle = (absent + present) >>> 1;
      if (listAt(key, middle).contains(record.element())) {
        present = middle;
      } else {
        absent = middle;
      }
    }
    return present;
  }

  private List<String> listAt(String key, long timestamp) {
    return parse(withRetries(() -> db.snapshot(timestamp).get(Bytes.of(key))));
  }

  private static Attempt asAttempt(TxnRecord record) {
    return new Attempt(record.element(), record.reads, record.appended, record.commitTs != 0);
  }

  /**
   * Converts an attempt for the replay checker. Locking reads return the latest values, so they are
   * left to {@link ListAppendChecker}.
   */
  private static Transaction asTransaction(TxnRecord record) {
    Map<String, Optional<String>> reads = new HashMap<>();
    Map<String, Optional<String>> writes = new HashMap<>();
    Map<String, Long> guards = new HashMap<>();
    record.reads.forEach((key, list) -> {
      if (record.commitTs != 0 && record.appended.contains(key)) {
        writes.put(key, Optional.of(format(list, record.element())));
      }
      if (record.readsSnapshot) {
        reads.put(key, Optional.of(String.join(" ", list)).filter(text -> !text.isEmpty()));
      }
    });
    if (record.readsSnapshot) {
      writes.keySet().forEach(key -> guards.put(key, record.startTs));
    }
    long beginNanos = record.stale ? Long.MIN_VALUE : record.beginNanos;
    return new Transaction(
        record.startTs, record.commitTs, reads, writes, guards, beginNanos, record.endNanos);
  }

  private Bytes key(int number) {
    return Bytes.of(Keys.key(name, number));
  }

  private static List<String> parse(Optional<Bytes> value) {
    return value.map(list -> List.of(list.toUtf8().split(" "))).orElse(List.of());
  }

  private static String format(List<String> list, String next) {
    return list.isEmpty() ? next : String.join(" ", list) + " " + next;
  }
}
