package io.rutile.engine.rocks;

import io.rutile.base.clock.Clock;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.ffi.RocksErrors;
import java.util.concurrent.TimeUnit;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes calls to RocksDB, using the engine's {@link UseGate} to keep it open during each call. A
 * {@linkplain RocksErrors#isTransient transient} failure is retried until the call succeeds, the
 * engine closes or the thread is interrupted, since a store exits when a write or an ingest fails.
 * Any other failure becomes an {@code EngineException}. Thread-safe.
 *
 * @param name the engine's directory, for messages
 * @param onStall runs before each retry of a call that has failed for about half a second
 */
record RocksCalls(String name, UseGate gate, Runnable onStall) {
  private static final Logger LOG = LoggerFactory.getLogger(RocksCalls.class);
  private static final long MAX_BACKOFF_MILLIS = 50;

  /**
   * The number of attempts, about half a second's worth, before a stall is reported. Shorter write
   * stalls are routine.
   */
  private static final long ATTEMPTS_BEFORE_STALL_REPORT = 32;

  interface Query<T> {
    T get() throws RocksDBException;
  }

  interface Action {
    void run() throws RocksDBException;
  }

  void run(String errorMessage, Action action) {
    get(
        errorMessage,
        () -> {
          action.run();
          return true;
        });
  }

  <T> T get(String errorMessage, Query<T> query) {
    for (long attempt = 1; ; attempt++) {
      try {
        return callInGate(query);
      } catch (RocksDBException e) {
        if (!RocksErrors.isTransient(e) || !backOff(attempt)) {
          throw RocksErrors.translate(name + ": " + errorMessage, e);
        }
        if (attempt >= ATTEMPTS_BEFORE_STALL_REPORT) {
          onStall.run();
        }
        if (attempt >= ATTEMPTS_BEFORE_STALL_REPORT && Long.bitCount(attempt) == 1) {
          LOG.atWarn()
              .addKeyValue("attempt", attempt)
              .addKeyValue("err", e.getMessage())
              .log("{}; retrying", errorMessage);
        }
      }
    }
  }

  private <T> T callInGate(Query<T> query) throws RocksDBException {
    int slot = gate.enter();
    try {
      return query.get();
    } finally {
      gate.exit(slot);
    }
  }

  /** Sleeps before a retry. Returns false if interrupted. */
  private static boolean backOff(long attempt) {
    Clock clock = Clock.system();
    long millis = Math.min(attempt, MAX_BACKOFF_MILLIS);
    return clock.awaitMonotonic(clock.monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(millis));
  }
}
