package io.rutile.txn.read;

import java.util.function.BooleanSupplier;

/**
 * Who asks for what is being handed over: a read whose asker is gone ends early. Whoever serves
 * calls says so around them, and reads take it along to the thread that runs them. Without an asker
 * a read runs to its end.
 */
public final class Asker {
  private static final ScopedValue<BooleanSupplier> GONE = ScopedValue.newInstance();
  private static final BooleanSupplier STAYS = () -> false;

  private Asker() {}

  /**
   * Hands requests over for one asker.
   *
   * @param gone whether nobody waits for their answers any more; asked often, by any thread
   */
  public static void ask(BooleanSupplier gone, Runnable requests) {
    ScopedValue.where(GONE, gone).run(requests);
  }

  /** Whether the asker of what is being handed over now is gone. */
  static BooleanSupplier gone() {
    return GONE.isBound() ? GONE.get() : STAYS;
  }
}
