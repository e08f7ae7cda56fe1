package io.rutile.verify.deploy;

import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import io.rutile.client.UnavailableException;
import java.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A client for a pod. Each transaction increments counters in several regions, and prints when it
 * ended and how many milliseconds it took. A failed request or a wrong count ends the process.
 */
final class CounterLoad {
  private static final List<Bytes> KEYS = List.of(Bytes.of("a"), Bytes.of("s"), Bytes.of("z"));
  private static final Duration PACE = Duration.ofMillis(200);

  private CounterLoad() {}

  public static void main(String[] args) {
    Security.setProperty("networkaddress.cache.ttl", "1"); // pods change their addresses
    try (Rutile db = connect(args[0])) {
      for (long count = 0; ; count++) {
        long began = System.nanoTime();
        increment(db, count);
        System.out.println(
            "committed " + Instant.now() + " " + (System.nanoTime() - began) / 1_000_000);
        LockSupport.parkNanos(PACE.toNanos());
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
        LockSupport.parkNanos(PACE.toNanos());
      }
    }
  }

  private static void increment(Rutile db, long expected) {
    db.update(tx -> {
      for (Bytes key : KEYS) {
        long found = tx.get(key).map(Bytes::toLong).orElse(0L);
        if (found != expected) {
          throw new AssertionError(key + " is " + found + " after " + expected + " commits");
        }
        tx.put(key, Bytes.ofLong(expected + 1));
      }
    });
  }
}
