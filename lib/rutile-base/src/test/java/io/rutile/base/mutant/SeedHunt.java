package io.rutile.base.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Plants faults one by one and runs a simulation's seeds until one breaks a promise.
 *
 * @param sim has a static {@code run(long seed, int trouble)}
 * @param violation what it throws, with the broken promise as cause
 * @param underTest prefixes of the classes that are loaded anew for each fault
 * @param trouble how long a seed's trouble lasts, in the simulation's own unit
 */
public record SeedHunt(
    Class<?> sim, Class<?> violation, List<String> underTest, int seedsMax, int trouble) {
  private static final int SHOWN_CHARACTERS = 120;

  /** Prints one line for each fault and one {@code RESULT}; fails when a fault goes unnoticed. */
  public void catchAll(String name, List<Mutant> mutants) throws ReflectiveOperationException {
    List<String> survivors = new ArrayList<>();
    List<Double> seconds = new ArrayList<>();
    for (Mutant mutant : mutants) {
      long start = System.nanoTime();
      String caught = hunt(mutant, 1);
      seconds.add((System.nanoTime() - start) / 1e9);
      System.out.printf(
          "mutant %-60s %s%n",
          mutant,
          caught == null
              ? "SURVIVED"
              : caught.substring(0, Math.min(SHOWN_CHARACTERS, caught.length())));
      if (caught == null) {
        survivors.add(mutant.name());
      }
    }
    Collections.sort(seconds);
    int total = seconds.size();
    System.out.printf(
        "RESULT %s caught=%d/%d median_s=%.2f slowest=%.2f%n",
        name, total - survivors.size(), total, seconds.get(total / 2), seconds.getLast());
    assertThat(survivors).as("planted faults that nothing noticed").isEmpty();
  }

  /** Which seed, from {@code firstSeed} on, broke which promise; null when none did. */
  public @Nullable String hunt(Mutant mutant, long firstSeed) throws ReflectiveOperationException {
    MutantLoader loader = new MutantLoader(mutant, underTest);
    Method run = loader.loadClass(sim.getName()).getMethod("run", long.class, int.class);
    for (long seed = firstSeed; seed < firstSeed + seedsMax; seed++) {
      try {
        run.invoke(null, seed, trouble);
      } catch (InvocationTargetException failed) {
        Throwable broken = failed.getCause();
        assertThat(broken.getClass().getName())
            .as("%s, seed %d: %s", mutant, seed, broken)
            .isEqualTo(violation.getName());
        String promise = String.valueOf(broken.getCause().getMessage()).replaceAll("\\s+", " ");
        return "seed " + seed + ": " + promise;
      }
    }
    return null;
  }
}
