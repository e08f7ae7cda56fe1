package example;

import io.rutile.client.Bytes;
import io.rutile.client.KeyReader;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.UndeterminedException;

/** Accounts whose total never changes, whatever runs concurrently or crashes. */
public final class Bank {
  private static final String ACCOUNTS = "bank/account/";

  private final Rutile db;

  public Bank(Rutile db) {
    this.db = db;
  }

  /** Opens an account, or throws {@code KeyExistsException} if the name is taken. */
  public void open(String account, long balance) {
    db.update(txn -> txn.insert(key(account), Bytes.ofLong(balance)));
  }

  /**
   * Moves money exactly once. {@code run} retries conflicts, and resolves the outcome of a commit whose response is lost.
   * @return false if the funds are insufficient
   * @throws UndeterminedException if the cluster remains unreachable; keep its token for {@link #wasApplied}
   */
  public boolean transfer(String from, String to, long amount) {
    if (amount <= 0) {
      throw new IllegalArgumentException("the amount must be positive: " + amount);
    }
    return db.run(txn -> {
      long available = balance(txn, from);
      if (available < amount) {
        return false;
      }
      txn.put(key(from), Bytes.ofLong(available - amount));
      txn.put(key(to), Bytes.ofLong(balance(txn, to) + amount));
      return true;
    });
  }

  /**
   * Returns whether an undetermined transfer was committed. If not, it is safe to retry.
   */
  public boolean wasApplied(String token) {
    return db.outcome(token).isPresent();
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
