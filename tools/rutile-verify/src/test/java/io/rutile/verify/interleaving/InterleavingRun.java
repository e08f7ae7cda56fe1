package io.rutile.verify.interleaving;

import java.time.Duration;
import java.util.List;
import org.jetbrains.kotlinx.lincheck.Actor;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.lincheck.Lincheck;
import org.jetbrains.lincheck.LincheckAssertionError;
import org.jetbrains.lincheck.datastructures.ManagedStrategyGuaranteeKt;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;

/**
 * Runs a scenario under Lincheck. It needs its own process, because Lincheck instruments classes.
 */
final class InterleavingRun {
  /** The exit code if an interleaving violated an invariant. The interleaving is printed. */
  static final int VIOLATION_EXIT_CODE = 3;

  /**
   * The first interleaving instruments every class that it reaches, which takes seconds of CPU. On
   * a busy machine, Lincheck's default of 30 s would report that as a hang. Lincheck does not need
   * the timeout to find deadlocks and livelocks.
   */
  private static final Duration INTERLEAVING_TIMEOUT = Duration.ofMinutes(4);

  private InterleavingRun() {}

  /**
   * @param arguments the scenario's class, and the number of interleavings
   */
  public static void main(String[] arguments) throws ReflectiveOperationException {
    Runnable scenario =
        (Runnable) Class.forName(arguments[0]).getDeclaredConstructor().newInstance();
    loadClasses(scenario);
    try {
      int interleavings = Integer.parseInt(arguments[1]);
      if (scenario instanceof TwoThreadScenario twoThreads) {
        explore(twoThreads, interleavings);
      } else {
        Lincheck.runConcurrentTest(interleavings, scenario);
      }
    } catch (LincheckAssertionError e) {
      System.out.println(e.getMessage());
      // A hang does not count as a finding, since a slow machine looks the same.
      System.exit(e.getMessage().contains("has hung") ? 1 : VIOLATION_EXIT_CODE);
    }
  }

  private static void explore(TwoThreadScenario scenario, int interleavings)
      throws NoSuchMethodException {
    Class<?> type = scenario.getClass();
    new ModelCheckingOptions()
        .iterations(0)
        .invocationsPerIteration(interleavings)
        .minimizeFailedScenario(false)
        .invocationTimeout$lincheck(INTERLEAVING_TIMEOUT.toMillis())
        .addGuarantee(
            ManagedStrategyGuaranteeKt.forClasses(scenario::isUnshared).allMethods().ignore())
        .addCustomScenario(
            new ExecutionScenario(
                List.of(),
                List.of(call(type, "first"), call(type, "second")),
                call(type, "check"),
                null))
        .check(type);
  }

  private static List<Actor> call(Class<?> type, String method) throws NoSuchMethodException {
    return List.of(new Actor(type.getMethod(method), List.of()));
  }

  /**
   * Runs the scenario once beforehand, so that Lincheck does not treat class loading as part of the
   * scenario.
   */
  private static void loadClasses(Runnable scenario) {
    try {
      scenario.run();
    } catch (IllegalStateException e) {
      if (scenario instanceof TwoThreadScenario) {
        throw e; // Lincheck would accept the sequential result as the correct one.
      }
      System.out.println("fails without Lincheck: " + e.getMessage());
    }
  }
}
