package io.rutile.verify.deploy;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.client.UnavailableException;
import io.rutile.client.UndeterminedException;
import java.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A client workload that runs in a pod. Each transaction increments counters in several regions,
 * and prints its end time and its latency in milliseconds. Failures are printed too. A wrong count
 * ends the process.
 */
final class CounterLoad {
  private static final List<Bytes> KEYS = List.of(Bytes.of("a"), Bytes.of("s"), Bytes.of("z"));
  private static final Duration INTERVAL = Duration.ofMillis(400);
  private static final Duration LIFETIME = Duration.ofHours(1);

  private CounterLoad() {}

  public static void main(String[] args) {
    Security.setProperty("networkaddress.cache.ttl", "1"); // Pod addresses change on restart.
    try (Rutile db = connect(args[0])) {
      long acknowledged = 0;
      int undetermined = 0;
      Instant end = Instant.now().plus(LIFETIME);
      while (Instant.now().isBefore(end)) {
        long startNanos = System.nanoTime();
        try {
          acknowledged = increment(db, acknowledged, undetermined);
          undetermined = 0;
          System.out.println(
              "committed " + Instant.now() + " " + (System.nanoTime() - startNanos) / 1_000_000);
        } catch (UnavailableException | UndeterminedException e) {
          undetermined += e instanceof UndeterminedException ? 1 : 0;
          System.out.println("failed " + Instant.now() + " " + e);
        }
        LockSupport.parkNanos(INTERVAL.toNanos());
      }
    }
  }

  /** On a busy machine, loading gRPC's classes alone can exceed the first call's deadline. */
  private static Rutile connect(String pd) {
    while (true) {
      try {
        return Rutile.connect(pd);
      } catch (UnavailableException e) {
        System.out.println("not connected yet: " + e.getMessage());
        LockSupport.parkNanos(INTERVAL.toNanos());
      }
    }
  }

  private static long increment(Rutile db, long acknowledged, int undetermined) {
    return db.run(tx -> {
      List<Long> counts =
          KEYS.stream().map(key -> tx.get(key).map(Bytes::toLong).orElse(0L)).toList();
      long count = counts.getFirst();
      if (count < acknowledged
          || count > acknowledged + undetermined
          || counts.stream().anyMatch(other -> other != count)) {
        throw new AssertionError("read " + counts + " after " + acknowledged + " commits");
      }
      KEYS.forEach(key -> tx.put(key, Bytes.ofLong(count + 1)));
      return count + 1;
    });
  }
}
