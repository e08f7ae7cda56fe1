package example;

import io.rutile.client.Bytes;
import io.rutile.client.Expiring;
import io.rutile.client.Rutile;
import io.rutile.client.RutileClientException;
import io.rutile.client.Subspace;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Login sessions that expire after an idle timeout.
 */
public final class Logins implements AutoCloseable {
  static final Subspace LOGINS = Subspace.of("login");
  private static final Expiring EXPIRING = new Expiring(Subspace.of("expiry"));

  private final Rutile db;
  private final Duration idleTime;
  private final ScheduledExecutorService sweeper = Executors.newSingleThreadScheduledExecutor();

  public Logins(Rutile db, Duration idleTime) {
    this.db = db;
    this.idleTime = idleTime;
    sweeper.scheduleWithFixedDelay(this::sweep, 1, 1, TimeUnit.SECONDS);
  }

  public UUID logIn(long customer) {
    UUID token = UUID.randomUUID();
    db.update(tx -> EXPIRING.put(tx, LOGINS.key(token), Bytes.ofLong(customer), idleTime));
    return token;
  }

  /**
   * Returns the customer and extends the login, or returns empty if the login has ended.
   */
  public Optional<Long> authenticate(UUID token) {
    Bytes key = LOGINS.key(token);
    return db.run(tx -> {
      EXPIRING.renew(tx, key, idleTime);
      return EXPIRING.get(tx, key).map(Bytes::toLong);
    });
  }

  public void logOut(UUID token) {
    db.update(tx -> EXPIRING.delete(tx, LOGINS.key(token)));
  }

  /**
   * Deletes expired logins; every process does this. Client errors are caught because an exception would cancel the schedule.
   */
  private void sweep() {
    try {
      EXPIRING.sweep(db);
    } catch (RutileClientException e) {
      System.getLogger("logins").log(System.Logger.Level.INFO, "sweep postponed: " + e);
    }
  }

  @Override
  public void close() {
    sweeper.shutdownNow();
  }
}
