package io.rutile.verify.swarm;

import java.io.IOException;

/**
 * One fault of a {@link Round}. Other faults are active during {@link #inject} and {@link #heal},
 * so these methods must not depend on a working cluster.
 */
interface Fault {
  /** Runs before the round, on a healthy cluster. */
  default void prepare() throws IOException {}

  void inject() throws IOException;

  /** Runs several times a second between {@link #inject} and {@link #heal}. */
  default void tick() throws IOException {}

  default void heal() throws IOException {}

  /** Runs once all faults are healed, before the time for the cluster's recovery starts. */
  default void afterHealing() throws IOException {}

  /**
   * Polled once all faults are healed, until it returns true. Performs any remaining steps that an
   * administrator would take.
   */
  default boolean finish() throws IOException {
    return true;
  }

  static Fault of(Supervisor.Action inject, Supervisor.Action heal) {
    return new Fault() {
      @Override
      public void inject() throws IOException {
        inject.run();
      }

      @Override
      public void heal() throws IOException {
        heal.run();
      }
    };
  }
}
