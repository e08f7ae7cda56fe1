package io.rutile.verify.cluster;

/** A violated invariant of a simulated cluster. */
public final class ClusterViolation extends RuntimeException {
  public ClusterViolation(String message) {
    super(message);
  }

  static void require(boolean condition, String message) {
    if (!condition) {
      throw new ClusterViolation(message);
    }
  }

  /** Wraps a failure with the seed that reproduces it. */
  public ClusterViolation(long seed, Throwable cause) {
    super("seed " + seed + ": " + cause.getMessage(), cause);
  }
}
