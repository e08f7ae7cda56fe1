package io.rutile.verify.interop;

import java.sql.SQLException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/** Moves money between the rows of {@code bank.accounts} through TiDB until it is closed. */
final class Transfers implements AutoCloseable {
  static final int ACCOUNTS = 2_000;
  static final int OPENING_BALANCE = 100;

  /** Row count, total balance, and a checksum of all columns. */
  static final String SUMMARY =
      "SELECT COUNT(*), SUM(balance), BIT_XOR(CRC32(CONCAT_WS(',', id, balance, note)))"
          + " FROM bank.accounts";

  private final AtomicInteger committed = new AtomicInteger();
  private final CompletableFuture<Void> running;
  private volatile boolean closed;

  Transfers(Tidb tidb, long seed) {
    running =
        CompletableFuture.runAsync(
            () -> transfer(tidb, new SplittableRandom(seed)), Thread.ofVirtual()::start);
  }

  /** The rows are long enough for their values to be stored in the default column family. */
  static void createAccounts(Tidb tidb) throws SQLException {
    tidb.run(
        "CREATE DATABASE bank",
        "CREATE TABLE bank.accounts (id INT PRIMARY KEY, balance BIGINT, note TEXT)",
        "SPLIT TABLE bank.accounts BY (500), (1000), (1500)",
        "SET cte_max_recursion_depth = " + 2 * ACCOUNTS,
        ("INSERT INTO bank.accounts WITH RECURSIVE ids(id) AS (SELECT 0 UNION ALL SELECT id + 1"
                + " FROM ids WHERE id + 1 < %d) SELECT id, %d, REPEAT(MD5(id), 12) FROM ids")
            .formatted(ACCOUNTS, OPENING_BALANCE));
  }

  private void transfer(Tidb tidb, SplittableRandom random) {
    while (!closed) {
      int amount = 1 + random.nextInt(9);
      try {
        List<String> unused =
            tidb.run(
                "BEGIN",
                add(random.nextInt(ACCOUNTS), amount),
                add(random.nextInt(ACCOUNTS), -amount),
                "COMMIT");
        committed.incrementAndGet();
      } catch (SQLException e) {
        throw new IllegalStateException("a transfer failed", e);
      }
    }
  }

  private static String add(int account, int amount) {
    return "UPDATE bank.accounts SET balance = balance + " + amount + " WHERE id = " + account;
  }

  /** Returns the number of committed transfers, or throws if a transfer has failed. */
  int committed() {
    running.getNow(null);
    return committed.get();
  }

  @Override
  public void close() {
    closed = true;
    running.join();
  }
}
