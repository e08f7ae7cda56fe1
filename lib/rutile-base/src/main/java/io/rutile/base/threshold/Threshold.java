package io.rutile.base.threshold;

/**
 * Marks a constant that switches to another code path without changing any result: a batch size, a
 * skip limit, a seek bound or a budget.
 *
 * <pre>{@code
 * private static final int SEEK_BOUND = Threshold.of(8);
 * }</pre>
 *
 * <p>The call keeps javac from inlining the value, so that model tests can rewrite the reads of the
 * field and choose a smaller random value for each seed. In production the field is a JIT constant.
 * The arguments must be compile-time constants, and static initializers always see the default.
 */
public final class Threshold {
  private Threshold() {}

  /** Returns {@code value}. The code must also be correct for any value from 1 to {@code value}. */
  public static int of(int value) {
    return value;
  }

  /** Returns {@code value}. The code must also be correct for any value down to {@code min}. */
  public static int of(int min, int value) {
    if (min > value) {
      throw new IllegalArgumentException("threshold " + value + " is below its minimum " + min);
    }
    return value;
  }
}
