package io.rutile.verify.interleaving;

import org.jetbrains.lincheck.Lincheck;
import org.jetbrains.lincheck.LincheckAssertionError;

/** Has lincheck run a scenario, in a process of its own, since it rewrites the classes it sees. */
final class InterleavingRun {
  /** Exit code of a run in which an interleaving broke a promise; its description is printed. */
  static final int FOUND = 3;

  private InterleavingRun() {}

  /**
   * @param arguments class of the scenario, interleavings
   */
  public static void main(String[] arguments) throws ReflectiveOperationException {
    Runnable scenario =
        (Runnable) Class.forName(arguments[0]).getDeclaredConstructor().newInstance();
    loadClasses(scenario);
    try {
      Lincheck.runConcurrentTest(Integer.parseInt(arguments[1]), scenario);
    } catch (LincheckAssertionError found) {
      System.out.println(found.getMessage());
      // A hanging run is a failure of another kind: a slow machine looks the same.
      System.exit(found.getMessage().contains("test has hung") ? 1 : FOUND);
    }
  }

  /** Runs once as the threads happen to go: lincheck would take loading for steps of the run. */
  private static void loadClasses(Runnable scenario) {
    try {
      scenario.run();
    } catch (IllegalStateException broken) {
      System.out.println("shows without help: " + broken.getMessage());
    }
  }
}
