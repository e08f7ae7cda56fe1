package io.rutile.verify.cluster;

/** A period during which clients are active. It ends at a deadline, or earlier on request. */
final class Phase {
  private final World world;
  private long endNanos;

  Phase(World world, long endNanos) {
    this.world = world;
    this.endNanos = endNanos;
  }

  boolean isActive() {
    return world.now() < endNanos;
  }

  long remainingNanos() {
    return endNanos - world.now();
  }

  /** Sleeps, but not past the end of the phase. Returns whether the phase is still active. */
  boolean sleep(long nanos) {
    Fiber.current().await(() -> !isActive(), Math.min(world.now() + nanos, endNanos));
    return isActive();
  }

  void end() {
    endNanos = world.now();
  }
}
