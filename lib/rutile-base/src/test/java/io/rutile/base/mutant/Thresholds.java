package io.rutile.base.mutant;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The values of the {@link io.rutile.base.threshold.Threshold}s in a {@link DrawsThresholds} test.
 * Each value depends only on the seed and the field's name, so a seed replays regardless of which
 * classes were loaded earlier. {@code -Drutile.thresholds=REGEX} draws only the thresholds with a
 * matching name.
 *
 * <p>Only one test may draw at a time. Any thread may read the values.
 */
public final class Thresholds {
  private static final Pattern SELECTED =
      Pattern.compile(System.getProperty("rutile.thresholds", ""));

  private record Declaration(String name, int min, int defaultValue) {}

  private static final List<Declaration> DECLARED = new ArrayList<>();
  private static volatile int[] values = {};
  private static boolean inTest;
  private static @Nullable Long seed;

  private Thresholds() {}

  /**
   * Gives every threshold its value for a seed. Objects that read a threshold before this call must
   * not be used afterwards.
   */
  public static synchronized void draw(long newSeed) {
    if (!inTest) {
      throw new IllegalStateException("the test must be annotated with @DrawsThresholds");
    }
    seed = newSeed;
    publish();
  }

  /**
   * Returns a threshold's current value. Rewritten code calls this instead of reading the field.
   */
  public static int value(int index) {
    return values[index];
  }

  static synchronized void begin() {
    inTest = true;
  }

  static synchronized void end() {
    inTest = false;
    seed = null;
    publish();
  }

  /** Registers a threshold and returns its index for {@link #value}. */
  static synchronized int declare(String name, int min, int defaultValue) {
    DECLARED.add(new Declaration(name, min, defaultValue));
    publish();
    return DECLARED.size() - 1;
  }

  /** Returns the thresholds that differ from their defaults. */
  static synchronized Map<String, Integer> drawn() {
    Map<String, Integer> drawn = new TreeMap<>();
    for (Declaration threshold : DECLARED) {
      if (valueOf(threshold) != threshold.defaultValue()) {
        drawn.put(threshold.name(), valueOf(threshold));
      }
    }
    return drawn;
  }

  private static void publish() {
    values = DECLARED.stream().mapToInt(Thresholds::valueOf).toArray();
  }

  /**
   * Draws a value between the minimum and the default. Both ends are likely, and so is every order
   * of magnitude between them.
   */
  private static int valueOf(Declaration threshold) {
    if (seed == null || !SELECTED.matcher(threshold.name()).find()) {
      return threshold.defaultValue();
    }
    SplittableRandom random =
        new SplittableRandom(new SplittableRandom(seed).nextLong() + threshold.name().hashCode());
    double choices = threshold.defaultValue() - threshold.min() + 1;
    return switch (random.nextInt(8)) {
      case 0, 1, 2 -> threshold.defaultValue();
      case 3 -> threshold.min();
      default -> threshold.min() + (int) StrictMath.pow(choices + 1, random.nextDouble()) - 1;
    };
  }
}
