package io.rutile.bench.load;

import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;

/**
 * Chooses a worker's keys and operations from a seed. The zipfian distribution follows Gray et al.,
 * "Quickly generating billion-record synthetic databases" (SIGMOD 1994), with YCSB's exponent of
 * 0.99. Ranks are scattered over the key space, so that hot keys are not adjacent.
 *
 * <p>Owned by: one worker.
 */
final class KeyChooser {
  /** The constants of the zipfian distribution for a key count, computed once for all workers. */
  record Zipf(long keys, double zetaN, double eta) {
    static final double THETA = 0.99;
    static final double ALPHA = 1 / (1 - THETA);

    /** Beyond this many keys, the sum is approximated by its integral. */
    private static final long MAX_EXACT_TERMS = 1 << 20;

    static Zipf of(long keys) {
      double zetaN = zeta(keys);
      double eta = (1 - Math.pow(2.0 / keys, 1 - THETA)) / (1 - zeta(2) / zetaN);
      return new Zipf(keys, zetaN, eta);
    }

    private static double zeta(long n) {
      double sum = 0;
      long exactTerms = Math.min(n, MAX_EXACT_TERMS);
      for (long i = 1; i <= exactTerms; i++) {
        sum += 1 / Math.pow(i, THETA);
      }
      if (n > exactTerms) {
        sum += (Math.pow(n, 1 - THETA) - Math.pow(exactTerms, 1 - THETA)) / (1 - THETA);
      }
      return sum;
    }

    long rank(double uniform) {
      double scaled = uniform * zetaN;
      if (scaled < 1) {
        return 0;
      }
      if (scaled < 1 + Math.pow(0.5, THETA)) {
        return Math.min(1, keys - 1);
      }
      return Math.min(keys - 1, (long) (keys * Math.pow(eta * uniform - eta + 1, ALPHA)));
    }
  }

  private static final byte[] PREFIX = "bench/".getBytes(StandardCharsets.US_ASCII);
  private static final int DIGITS = 12;

  private final LoadConfig config;
  private final Zipf zipf;
  private final SplittableRandom random;

  KeyChooser(LoadConfig config, Zipf zipf, long worker) {
    this.config = config;
    this.zipf = zipf;
    this.random = new SplittableRandom(config.seed() * 1_000_003 + worker);
  }

  Operation nextOperation() {
    return switch (config.workload()) {
      case GET -> Operation.GET;
      case PUT -> Operation.PUT;
      case SCAN -> Operation.SCAN;
      case MIXED -> random.nextInt(100) < config.readPercent() ? Operation.GET : Operation.PUT;
    };
  }

  /** Returns consecutive keys from a random start; fewer if the key space is smaller. */
  byte[][] keys(int count) {
    int keyCount = (int) Math.min(count, config.keys());
    long first = Math.min(nextIndex(), config.keys() - keyCount);
    byte[][] keys = new byte[keyCount][];
    for (int i = 0; i < keyCount; i++) {
      keys[i] = key(first + i);
    }
    return keys;
  }

  long nextIndex() {
    return switch (config.distribution()) {
      case UNIFORM -> random.nextLong(config.keys());
      case ZIPF -> scatter(zipf.rank(random.nextDouble()));
    };
  }

  /** Returns the 18-byte key with this index. Keys sort by index. */
  static byte[] key(long index) {
    byte[] key = new byte[PREFIX.length + DIGITS];
    System.arraycopy(PREFIX, 0, key, 0, PREFIX.length);
    long remaining = index;
    for (int position = key.length - 1; position >= PREFIX.length; position--) {
      key[position] = (byte) ('0' + remaining % 10);
      remaining /= 10;
    }
    return key;
  }

  private long scatter(long rank) {
    long hash = (rank + 1) * 0x9E3779B97F4A7C15L;
    hash ^= hash >>> 29;
    hash *= 0xBF58476D1CE4E5B9L;
    hash ^= hash >>> 32;
    return Long.remainderUnsigned(hash, config.keys());
  }
}
