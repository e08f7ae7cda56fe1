package example;

import io.rutile.client.Bytes;
import io.rutile.client.KeyReader;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Transaction;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;

/** Accounts whose total never changes, whatever runs concurrently or crashes. */
public final class Bank {
  private static final String ACCOUNTS = "bank/account/";
  private static final String RECEIPTS = "bank/receipt/";
  private static final int ATTEMPTS_MAX = 5;

  private final Rutile db;

  public Bank(Rutile db) {
    this.db = db;
  }

  /** Opens an account, or throws {@code KeyExistsException} if the name is taken. */
  public void open(String account, long balance) {
    db.update(txn -> txn.insert(key(account), Bytes.ofLong(balance)));
  }

  /**
   * Moves money exactly once for each {@code transferId}.
   *
   * @return false if the funds are insufficient
   */
  public boolean transfer(String transferId, String from, String to, long amount) {
    if (amount <= 0) {
      throw new IllegalArgumentException("the amount must be positive: " + amount);
    }
    for (int attempt = 1; ; attempt++) {
      try {
        // run() retries conflicts by itself.
        return db.run(txn -> transfer(txn, Bytes.of(RECEIPTS + transferId), from, to, amount));
      } catch (UndeterminedException | UnavailableException e) {
        // An undetermined commit may have succeeded. Only the receipt makes this retry safe.
        if (attempt == ATTEMPTS_MAX) {
          throw e;
        }
      }
    }
  }

  private static boolean transfer(
      Transaction txn, Bytes receipt, String from, String to, long amount) {
    if (txn.get(receipt).isPresent()) {
      return true;
    }
    long available = balance(txn, from);
    if (available < amount) {
      return false;
    }
    txn.put(key(from), Bytes.ofLong(available - amount));
    txn.put(key(to), Bytes.ofLong(balance(txn, to) + amount));
    txn.put(receipt, Bytes.ofLong(amount));
    return true;
  }

  public long balance(String account) {
    return balance(db.snapshot(), account);
  }

  /** Sums all accounts in one snapshot, without blocking any transfer. */
  public long total() {
    return db.snapshot().scan(Range.prefix(Bytes.of(ACCOUNTS))).stream()
        .mapToLong(account -> account.value().toLong())
        .sum();
  }

  private static long balance(KeyReader reader, String account) {
    return reader
        .get(key(account))
        .orElseThrow(() -> new IllegalArgumentException("no such account: " + account))
        .toLong();
  }

  private static Bytes key(String account) {
    return Bytes.of(ACCOUNTS + account);
  }
}
