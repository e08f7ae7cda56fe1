package io.rutile.base.clock;

import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * A factory of random number generators. Each component gets its own generator, named for its
 * purpose, so that in a simulation one component's random sequence does not depend on another's.
 * The generators are not thread-safe.
 */
@FunctionalInterface
public interface Randoms {
  /** Creates a generator for a stable purpose name, such as {@code region-7-election}. */
  RandomGenerator create(String purpose);

  /** Unpredictable generators. */
  static Randoms system() {
    return purpose -> new SplittableRandom(new SecureRandom().nextLong());
  }

  /** A thread-safe generator for secrets and unguessable identifiers. */
  static SecureRandom secure() {
    return new SecureRandom();
  }

  /** Generators that are deterministic for a given seed and purpose. */
  static Randoms seeded(long seed) {
    return purpose -> new SplittableRandom(seed * 0x9E3779B97F4A7C15L + hash(purpose));
  }

  private static long hash(String text) {
    long hash = 0xCBF29CE484222325L;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * 0x100000001B3L;
    }
    return hash;
  }
}
