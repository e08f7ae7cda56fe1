package io.rutile.base.mutant;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Runs a simulation against each mutant, trying seeds until one violates an invariant.
 *
 * @param sim the simulation class, which has a static {@code run(long, int)} that takes the seed
 *     and the fault duration
 * @param violation the exception that the simulation throws, with the violated invariant as its
 *     cause
 * @param underTest the prefixes of the classes to reload for each mutant
 * @param trouble how long each seed injects faults, in the simulation's own unit
 */
public record SeedHunt(
    Class<?> sim, Class<?> violation, List<String> underTest, int seedsMax, int trouble) {
  private static final int SHOWN_CHARACTERS = 120;

  /** Prints a line per mutant and a {@code RESULT} line. Fails if a mutant survives. */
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
    assertThat(survivors).as("surviving mutants").isEmpty();
  }

  /**
   * Returns a description of the first failing seed, starting at {@code firstSeed}, or null if none
   * fails.
   */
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
        String invariant = String.valueOf(broken.getCause().getMessage()).replaceAll("\\s+", " ");
        return "seed " + seed + ": " + invariant;
      }
    }
    return null;
  }
}
