package io.rutile.verify.workload;

import io.rutile.client.Bytes;
import io.rutile.client.RutileClientException;
import io.rutile.client.Snapshot;
import io.rutile.client.SnapshotTooOldException;
import io.rutile.client.Transaction;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * The bank workload. Clients transfer money between accounts across regions, in every commit mode,
 * while another sums the accounts. Every snapshot must have the same total and no negative balance.
 */
public final class BankWorkload {
  private static final int ACCOUNTS = 16;
  private static final long START_BALANCE = 100;
  private static final int TRANSFER_CLIENTS = 3;
  private static final long PAUSE_MILLIS = 5;
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(60);

  /**
   * The result of a run.
   *
   * @param transfers acknowledged transfers
   * @param failed failed attempts
   * @param violations descriptions of the snapshots that violated the invariant
   */
  public record Result(int transfers, int failed, int sums, List<String> violations) {}

  private final Connections connections;
  private final String name;
  private final Clients clients;
  private final AtomicInteger transfers = new AtomicInteger();
  private final AtomicInteger failed = new AtomicInteger();
  private final AtomicInteger sums = new AtomicInteger();
  private final ConcurrentLinkedQueue<String> violations = new ConcurrentLinkedQueue<>();

  /**
   * @param name a unique name, used in the workload's keys
   */
  public BankWorkload(Connections connections, String name) {
    this(connections, name, new Clients());
  }

  public BankWorkload(Connections connections, String name, Clients clients) {
    this.clients = clients;
    this.connections = connections;
    this.name = name;
  }

  /** Creates the accounts and starts the clients. The cluster must be healthy. */
  public void start(long seed) {
    long unused =
        Connections.withRetries(() -> {
          Transaction txn = connections.db().begin();
          for (int i = 0; i < ACCOUNTS; i++) {
            txn.put(account(i), Bytes.of(Long.toString(START_BALANCE)));
          }
          return txn.commit();
        });
    SplittableRandom seeds = new SplittableRandom(seed);
    for (int i = 0; i < TRANSFER_CLIENTS; i++) {
      SplittableRandom random = seeds.split();
      clients.start("bank-" + i, () -> step(() -> transfer(random)));
    }
    clients.start("bank-sum", () -> step(this::sum));
  }

  public int transfers() {
    clients.check();
    return transfers.get();
  }

  /** Stops the clients and checks the total once more. */
  public Result end() {
    clients.end();
    int before = sums.get();
    long deadline = System.nanoTime() + SETTLE_NANOS;
    while (sums.get() == before) {
      if (System.nanoTime() - deadline > 0) {
        violations.add("the accounts cannot be read any more");
        break;
      }
      attempt(this::sum);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS));
    }
    return new Result(transfers.get(), failed.get(), sums.get(), List.copyOf(violations));
  }

  private void step(Runnable action) throws InterruptedException {
    attempt(action);
    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
  }

  private void attempt(Runnable action) {
    try {
      action.run();
    } catch (RutileClientException e) {
      if (!Clients.isTolerable(e) && !(e instanceof SnapshotTooOldException)) {
        throw e;
      }
      failed.incrementAndGet();
    }
  }

  private Bytes account(int number) {
    return Bytes.of(Keys.key(name, number));
  }

  private void transfer(SplittableRandom random) {
    Bytes from = account(random.nextInt(ACCOUNTS));
    Bytes to = account(random.nextInt(ACCOUNTS));
    if (from.equals(to)) {
      return;
    }
    try (Transaction txn = connections.db().begin(CommitMode.random(random).options())) {
      long fromBalance = balance(txn.get(from).orElseThrow());
      long toBalance = balance(txn.get(to).orElseThrow());
      long amount = Math.min(fromBalance, 1 + random.nextInt(10));
      txn.put(from, Bytes.of(Long.toString(fromBalance - amount)));
      txn.put(to, Bytes.of(Long.toString(toBalance + amount)));
      txn.commit();
    }
    transfers.incrementAndGet();
  }

  private void sum() {
    Snapshot snapshot = connections.db().snapshot();
    long timestamp = snapshot.timestamp();
    Map<Bytes, Bytes> accounts =
        snapshot.getAll(IntStream.range(0, ACCOUNTS).mapToObj(this::account).toList());
    long total = 0;
    boolean negative = false;
    for (Bytes value : accounts.values()) {
      long balance = balance(value);
      total += balance;
      negative |= balance < 0;
    }
    if (accounts.size() != ACCOUNTS || total != ACCOUNTS * START_BALANCE || negative) {
      violations.add(
          "at " + timestamp + ": " + accounts.size() + " accounts with a total of " + total);
    }
    sums.incrementAndGet();
  }

  private static long balance(Bytes value) {
    return Long.parseLong(value.toUtf8());
  }
}
