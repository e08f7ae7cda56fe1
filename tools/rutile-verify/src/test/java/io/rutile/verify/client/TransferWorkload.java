package io.rutile.verify.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.client.Bytes;
import io.rutile.client.ConflictException;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Sequence;
import io.rutile.client.Transaction;
import io.rutile.client.TransactionOptions;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import io.rutile.client.internal.route.Futures;
import io.rutile.verify.workload.CommitMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A workload of transfers that write nothing but the balances, so that a repeated or lost transfer
 * changes the result. A ledger records the reported outcomes, and must match the final balances.
 * Thread-safe.
 */
final class TransferWorkload {
  /**
   * The accounts sort on both sides of the other workloads' keys, so they lie in several regions.
   */
  private static final List<Bytes> ACCOUNTS =
      IntStream.range(0, 8).mapToObj(i -> Bytes.of((i % 2 == 0 ? "ann/" : "zoe/") + i)).toList();

  private final Map<Bytes, Long> ledger = new ConcurrentHashMap<>();
  private final Set<Long> ids = ConcurrentHashMap.newKeySet();
  private final List<Rutile> clients;
  private final List<Sequence> sequences;
  private final Consumer<String> events;

  /** A lower bound on the start_ts of each thread's unfinished transfer. */
  private final Map<Thread, Long> startTsByThread = new ConcurrentHashMap<>();

  private final AtomicLong recentTs;

  TransferWorkload(List<Rutile> clients, long firstTs, Consumer<String> events) {
    this.clients = clients;
    this.sequences = clients.stream().map(db -> db.sequence(Bytes.of("ids"), 7)).toList();
    this.recentTs = new AtomicLong(firstTs);
    this.events = events;
  }

  /**
   * GC must not pass this timestamp, or the outcome of a transfer could no longer be determined.
   */
  long oldestStartTs() {
    long recent = recentTs.get();
    return startTsByThread.values().stream().reduce(recent, Math::min);
  }

  void transfer(Random random) {
    int client = random.nextInt(clients.size());
    Rutile other = clients.get((client + 1) % clients.size());
    int first = random.nextInt(ACCOUNTS.size());
    Bytes from = ACCOUNTS.get(first);
    Bytes to = ACCOUNTS.get((first + random.nextInt(1, ACCOUNTS.size())) % ACCOUNTS.size());
    long amount = random.nextLong(1, 1L << 40);
    startTsByThread.put(Thread.currentThread(), recentTs.get());
    try {
      Sequence sequence = sequences.get(client);
      assertThat(ids.add(random.nextBoolean() ? sequence.next() : sequence.nextAsync().join()))
          .as("a new ID")
          .isTrue();
      if (tryCommit(clients.get(client), other, body(from, to, amount, random), random)) {
        ledger.merge(from, -amount, Long::sum);
        ledger.merge(to, amount, Long::sum);
        // GC may pass the transfer only once its locks are resolved.
        retryOn(UnavailableException.class, () -> other.snapshot().getAll(List.of(from, to)));
      }
    } finally {
      startTsByThread.remove(Thread.currentThread());
    }
  }

  private Consumer<Transaction> body(Bytes from, Bytes to, long amount, Random random) {
    boolean useAdd = random.nextBoolean();
    return txn -> {
      recentTs.accumulateAndGet(txn.startTimestamp(), Math::max);
      if (useAdd) {
        txn.add(from, -amount);
        txn.add(to, amount);
        return;
      }
      // Gives a serializable transaction a read to validate.
      txn.scan(Range.prefix(Bytes.of("frozen/"))).toList();
      Map<Bytes, Bytes> balances = txn.getAll(List.of(from, to));
      txn.put(from, Bytes.ofLong(balance(balances, from) - amount));
      txn.put(to, Bytes.ofLong(balance(balances, to) + amount));
    };
  }

  private static long balance(Map<Bytes, Bytes> balances, Bytes account) {
    return balances.getOrDefault(account, Bytes.ofLong(0)).toLong();
  }

  private boolean tryCommit(Rutile db, Rutile other, Consumer<Transaction> body, Random random) {
    TransactionOptions options =
        CommitMode.ALL
            .get(random.nextInt(CommitMode.ALL.size()))
            .options()
            .withSerializable(random.nextInt(4) == 0)
            .withLockTtl(Duration.ofMillis(300))
            .withTimeout(Duration.ofMillis(random.nextBoolean() ? random.nextInt(5, 50) : 500))
            .withSettleTimeout(random.nextBoolean() ? Duration.ofNanos(1) : Duration.ofSeconds(10))
            .withRetryTimeout(Duration.ofSeconds(1));
    try {
      db.update(options, body);
      events.accept("transfer");
      return true;
    } catch (ConflictException | UnavailableException e) {
      return false;
    } catch (UndeterminedException e) {
      boolean committed = outcome(other, e, random).isPresent();
      events.accept(committed ? "transfer in doubt, committed" : "transfer in doubt, aborted");
      return committed;
    }
  }

  /** Retries until the outcome is known. */
  static OptionalLong outcome(Rutile db, UndeterminedException undetermined, Random random) {
    String token = undetermined.token().orElseThrow();
    return retryOn(
        UndeterminedException.class,
        () -> random.nextBoolean() ? db.outcome(token) : db.outcomeAsync(token).join());
  }

  private static <T> T retryOn(Class<? extends RuntimeException> retryable, Supplier<T> read) {
    while (true) {
      try {
        return read.get();
      } catch (RuntimeException e) {
        if (!retryable.isInstance(Futures.unwrap(e))) {
          throw e;
        }
      }
    }
  }

  void check() {
    Map<Bytes, Long> balances = new TreeMap<>();
    clients
        .getFirst()
        .snapshot()
        .getAll(ACCOUNTS)
        .forEach((account, value) -> balances.put(account, value.toLong()));
    assertThat(balances).as("the balances against the ledger").isEqualTo(new TreeMap<>(ledger));
  }
}
