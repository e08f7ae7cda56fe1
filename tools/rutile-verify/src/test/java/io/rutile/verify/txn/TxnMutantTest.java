package io.rutile.verify.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.mutant.Mutant;
import io.rutile.base.mutant.MutantLoader;
import io.rutile.base.testing.Nightly;
import io.rutile.txn.golden.GoldenScripts;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Mutation tests: the golden scripts or {@link TxnSim} must detect every mutant. */
@Tag("night")
class TxnMutantTest {
  private static final int TRANSACTIONS = 12;
  private static final List<String> UNDER_TEST =
      List.of("io.rutile.engine.", "io.rutile.region.", "io.rutile.txn.", "io.rutile.verify.txn.");

  @Test
  void everyMutantIsCaught() throws ReflectiveOperationException {
    runAgainstMutants("TxnMutants", 0, 60);
  }

  /** Measures how many mutants the simulator detects by itself. */
  @Test
  void theSimulatorRunsAgainstEveryMutant() throws ReflectiveOperationException {
    runAgainstMutants("TxnMutantsNight", Nightly.rounds(20, 500), 500);
  }

  /**
   * Runs the scripts and the simulator against every mutant.
   *
   * @param seeds the number of simulator seeds for a mutant that the scripts have detected
   * @param seedsIfMissed the number of simulator seeds for a mutant that the scripts have missed
   */
  private static void runAgainstMutants(String name, int seeds, int seedsIfMissed)
      throws ReflectiveOperationException {
    List<String> survivors = new ArrayList<>();
    int byScripts = 0;
    int byModel = 0;
    for (Mutant mutant : TxnMutants.all()) {
      MutantLoader loader = new MutantLoader(mutant, UNDER_TEST);
      String script = runScripts(loader);
      String seed = runSimulator(loader, script.isEmpty() ? seedsIfMissed : seeds);
      System.out.printf("mutant %-56s model: %s%n", mutant, seed == null ? "-" : seed);
      System.out.printf("%64sscripts: %s%n", "", script.isEmpty() ? "-" : script);
      byScripts += script.isEmpty() ? 0 : 1;
      byModel += seed == null ? 0 : 1;
      if (script.isEmpty() && seed == null) {
        survivors.add(mutant.name());
      }
    }
    int total = TxnMutants.all().size();
    System.out.printf(
        "RESULT %s caught=%d/%d by_scripts=%d by_model=%d%n",
        name, total - survivors.size(), total, byScripts, byModel);
    assertThat(survivors).as("surviving mutants").isEmpty();
  }

  private static String runScripts(MutantLoader loader) throws ReflectiveOperationException {
    Class<?> scripts = loader.loadClass(GoldenScripts.class.getName());
    try {
      return (String) scripts.getMethod("firstDifference").invoke(null);
    } catch (InvocationTargetException e) {
      return String.valueOf(e.getCause());
    }
  }

  /**
   * Runs seeds until one has a violation, and returns its description, or null if there is none.
   */
  private static @Nullable String runSimulator(MutantLoader loader, int seeds)
      throws ReflectiveOperationException {
    Class<?> sim = loader.loadClass(TxnSim.class.getName());
    Method run = sim.getMethod("run", long.class, int.class);
    for (long seed = 1; seed <= seeds; seed++) {
      Object result = run.invoke(null, seed, TRANSACTIONS);
      List<?> violations = (List<?>) result.getClass().getMethod("violations").invoke(result);
      if (!violations.isEmpty()) {
        String text = String.valueOf(violations.getFirst());
        return "seed " + seed + ": " + text.substring(0, Math.min(120, text.length()));
      }
    }
    return null;
  }
}
