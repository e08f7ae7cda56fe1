package example;

import io.rutile.client.Bytes;
import io.rutile.client.Expiring;
import io.rutile.client.Rutile;
import io.rutile.client.Subspace;
import io.rutile.client.Transaction;
import java.time.Duration;
import java.util.Optional;

/**
 * Lets one process at a time do a job, such as shipping orders.
 * <p>A holder can stall and wake up after it has been replaced. So each holder gets a fencing token above all earlier ones. It calls {@link #renew} in each of its transactions, and passes the token to any other system, which rejects tokens below the highest that it has seen.
 */
public final class Lease {
  private static final Expiring EXPIRING = new Expiring(Subspace.of("expiry"));

  private final Rutile db;
  private final Bytes key;
  private final Duration ttl;

  public Lease(Rutile db, String name, Duration ttl) {
    this.db = db;
    this.key = Subspace.of("lease").key(name);
    this.ttl = ttl;
  }

  /**
   * Returns the fencing token, or nothing if the lease is held. The token is the start timestamp:
   * the optimistic commit fails unless the transaction began after the last write to the lease.
   */
  public Optional<Long> acquire() {
    return db.run(tx -> {
      if (EXPIRING.get(tx, key).isPresent()) {
        return Optional.empty();
      }
      EXPIRING.put(tx, key, Bytes.ofLong(tx.startTimestamp()), ttl);
      return Optional.of(tx.startTimestamp());
    });
  }

  /**
   * Extends the lease if the token still holds it. If this returns true, the transaction cannot commit after another process has acquired the lease.
   */
  public boolean renew(Transaction tx, long token) {
    return EXPIRING.get(tx, key).equals(Optional.of(Bytes.ofLong(token)))
        && EXPIRING.renew(tx, key, ttl);
  }
}
