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
 * @param classPrefixes the prefixes of the classes to reload for each mutant
 * @param faultDuration how long each seed injects faults, in the simulation's own unit
 */
public record MutantRunner(
    Class<?> sim, Class<?> violation, List<String> classPrefixes, int maxSeeds, int faultDuration) {
  private static final int MAX_MESSAGE_CHARS = 120;

  /** Prints a line per mutant and a {@code RESULT} line. Fails if a mutant survives. */
  public void assertAllCaught(String name, List<Mutant> mutants)
      throws ReflectiveOperationException {
    List<String> survivors = new ArrayList<>();
    List<Double> seconds = new ArrayList<>();
    for (Mutant mutant : mutants) {
      long start = System.nanoTime();
      String caught = findFailingSeed(mutant, 1);
      seconds.add((System.nanoTime() - start) / 1e9);
      System.out.printf(
          "mutant %-60s %s%n",
          mutant,
          caught == null
              ? "SURVIVED"
              : caught.substring(0, Math.min(MAX_MESSAGE_CHARS, caught.length())));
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
  public @Nullable String findFailingSeed(Mutant mutant, long firstSeed)
      throws ReflectiveOperationException {
    MutantLoader loader = new MutantLoader(mutant, classPrefixes);
    Method run = loader.loadClass(sim.getName()).getMethod("run", long.class, int.class);
    for (long seed = firstSeed; seed < firstSeed + maxSeeds; seed++) {
      try {
        run.invoke(null, seed, faultDuration);
      } catch (InvocationTargetException e) {
        Throwable failure = e.getCause();
        assertThat(failure.getClass().getName())
            .as("%s, seed %d: %s", mutant, seed, failure)
            .isEqualTo(violation.getName());
        String invariant = String.valueOf(failure.getCause().getMessage()).replaceAll("\\s+", " ");
        return "seed " + seed + ": " + invariant;
      }
    }
    return null;
  }
}
