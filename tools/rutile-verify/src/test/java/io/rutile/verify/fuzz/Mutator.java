package io.rutile.verify.fuzz;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Mutates valid inputs by flipping, truncating, repeating and splicing. Deterministic for a seed.
 */
final class Mutator {
  private static final int MAX_CHANGES = 4;
  private static final int MAX_LENGTH = 4096;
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
    int changes = 1 + random.nextInt(MAX_CHANGES);
    for (int i = 0; i < changes; i++) {
      input = mutate(input);
    }
    return input.length > MAX_LENGTH ? Arrays.copyOf(input, MAX_LENGTH) : input;
  }

  private byte[] mutate(byte[] input) {
    int offset = random.nextInt(input.length + 1);
    int length = random.nextInt(Math.min(16, input.length - offset) + 1);
    return switch (random.nextInt(6)) {
      case 0 ->
          offset == input.length ? input : flipBits(input, offset, (byte) (1 << random.nextInt(8)));
      case 1 ->
          splice(
              input,
              offset,
              new byte[] {INTERESTING_BYTES[random.nextInt(INTERESTING_BYTES.length)]},
              offset + length);
      case 2 -> Arrays.copyOf(input, offset);
      case 3 -> splice(input, offset, Arrays.copyOfRange(input, offset, offset + length), offset);
      case 4 -> splice(input, offset, randomBytes(), offset);
      default -> {
        byte[] other = seeds.get(random.nextInt(seeds.size()));
        int from = random.nextInt(other.length + 1);
        yield splice(input, offset, Arrays.copyOfRange(other, from, other.length), input.length);
      }
    };
  }

  private byte[] randomBytes() {
    byte[] bytes = new byte[1 + random.nextInt(12)];
    random.nextBytes(bytes);
    return bytes;
  }

  private static byte[] flipBits(byte[] input, int offset, byte mask) {
    input[offset] ^= mask;
    return input;
  }

  /** Concatenates {@code input[0, to)}, {@code middle} and {@code input[from, end)}. */
  private static byte[] splice(byte[] input, int to, byte[] middle, int from) {
    int tail = input.length - from;
    byte[] out = Arrays.copyOf(input, to + middle.length + tail);
    System.arraycopy(middle, 0, out, to, middle.length);
    System.arraycopy(input, from, out, to + middle.length, tail);
    return out;
  }
}
