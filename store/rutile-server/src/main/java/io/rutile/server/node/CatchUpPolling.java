package io.rutile.server.node;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.proto.kvrpcpb.CheckLeaderRequest;
import io.rutile.store.CatchUpCheck;
import io.rutile.store.Store;
import java.util.concurrent.TimeUnit;

/** Drives a {@link CatchUpCheck} until it is done. Owned by: the timer thread, once started. */
final class CatchUpPolling implements AutoCloseable {
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final CatchUpCheck check;
  private final Timers timers;
  private boolean closed;

  CatchUpPolling(
      Store store, StoreAddresses addresses, GrpcLeaderChecks calls, Clock clock, Timers timers) {
    this.timers = timers;
    var ping = CheckLeaderRequest.getDefaultInstance();
    // The address is looked up first, so that an outage of PD does not count as one of the store.
    this.check =
        new CatchUpCheck(
            store,
            clock,
            id ->
                addresses
                    .of(id)
                    .thenCompose(_ -> calls.ask(id, ping).handle((_, failure) -> failure == null)));
    poll();
  }

  boolean isCaughtUp() {
    return check.isCaughtUp();
  }

  private synchronized void poll() {
    if (!closed && check.poll()) {
      timers.after(INTERVAL_NANOS, this::poll);
    }
  }

  /** Waits for a poll in progress, which may hold a snapshot of the engine. */
  @Override
  public synchronized void close() {
    closed = true;
  }
}
