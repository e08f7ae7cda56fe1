package io.rutile.verify.interleaving;

/**
 * A scenario that covers so much code that Lincheck must skip the classes without shared state.
 * Each interleaving runs on a new instance, which reports a violation by throwing.
 */
public interface TwoThreadScenario extends Runnable {
  void first();

  void second();

  /** Runs after both threads. */
  void check();

  /**
   * Whether a class is immutable or confined to a thread, so that thread switches inside it do not
   * matter.
   */
  boolean isUnshared(String className);

  @Override
  default void run() {
    first();
    second();
    check();
  }
}
