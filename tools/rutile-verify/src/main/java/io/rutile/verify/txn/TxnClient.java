package io.rutile.verify.txn;

import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * Runs transactions sequentially. After a client crash, the next transaction runs in a new session.
 */
final class TxnClient {
  private static final int MAX_PAUSE_MILLIS = 20;

  private final TxnSim sim;
  private int remaining;
  private boolean done;

  TxnClient(TxnSim sim, int transactions) {
    this.sim = sim;
    this.remaining = transactions;
  }

  boolean isDone() {
    return done;
  }

  void begin() {
    if (remaining-- == 0) {
      done = true;
      return;
    }
    Session session = new Session(sim, sim.options.crashPerMille(), this::beginLater);
    new TxnRun(sim, session)
        .run()
        .whenComplete((ended, failure) -> {
          session.end();
          Throwable cause = failure instanceof CompletionException e ? e.getCause() : failure;
          if (cause != null && !(cause instanceof TxnAbandoned)) {
            sim.history.violation("client failed: " + cause + " " + List.of(cause.getStackTrace()));
          }
          beginLater();
        });
  }

  private void beginLater() {
    sim.after(sim.random.nextInt(MAX_PAUSE_MILLIS) * SimOptions.MILLI, this::begin);
  }
}
