package io.rutile.verify.fuzz;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Mutates valid inputs by flipping, truncating, repeating and splicing. Deterministic for a seed.
 */
final class Mutator {
  private static final int CHANGES_MAX = 4;
  private static final int LENGTH_MAX = 4096;
  private static final byte[] INTERESTING_BYTES = {
    0, 1, 0x7F, (byte) 0x80, (byte) 0xFF, (byte) 0xF7, '"'
  };

  private final SplittableRandom random;
  private final List<byte[]> seeds;

  Mutator(long seed, List<byte[]> seeds) {
    this.random = new SplittableRandom(seed);
    this.seeds = seeds;
  }

  byte[] next() {
    byte[] input = seeds.get(random.nextInt(seeds.size())).clone();
    int changes = 1 + random.nextInt(CHANGES_MAX);
    for (int i = 0; i < changes; i++) {
      input = changed(input);
    }
    return input.length > LENGTH_MAX ? Arrays.copyOf(input, LENGTH_MAX) : input;
  }

  private byte[] changed(byte[] input) {
    int at = random.nextInt(input.length + 1);
    int length = random.nextInt(Math.min(16, input.length - at) + 1);
    return switch (random.nextInt(6)) {
      case 0 -> at == input.length ? input : with(input, at, (byte) (1 << random.nextInt(8)));
      case 1 ->
          joined(
              input,
              at,
              new byte[] {INTERESTING_BYTES[random.nextInt(INTERESTING_BYTES.length)]},
              at + length);
      case 2 -> Arrays.copyOf(input, at);
      case 3 -> joined(input, at, Arrays.copyOfRange(input, at, at + length), at);
      case 4 -> joined(input, at, noise(), at);
      default -> {
        byte[] other = seeds.get(random.nextInt(seeds.size()));
        int from = random.nextInt(other.length + 1);
        yield joined(input, at, Arrays.copyOfRange(other, from, other.length), input.length);
      }
    };
  }

  private byte[] noise() {
    byte[] bytes = new byte[1 + random.nextInt(12)];
    random.nextBytes(bytes);
    return bytes;
  }

  private static byte[] with(byte[] input, int at, byte flip) {
    input[at] ^= flip;
    return input;
  }

  /** Concatenates {@code input[0, to)}, {@code middle} and {@code input[from, end)}. */
  private static byte[] joined(byte[] input, int to, byte[] middle, int from) {
    int tail = input.length - from;
    byte[] out = Arrays.copyOf(input, to + middle.length + tail);
    System.arraycopy(middle, 0, out, to, middle.length);
    System.arraycopy(input, from, out, to + middle.length, tail);
    return out;
  }
}
