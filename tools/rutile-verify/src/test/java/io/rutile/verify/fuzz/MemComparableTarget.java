package io.rutile.verify.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.error.CorruptionException;
import java.util.Arrays;
import java.util.List;

/** Fuzzes the memcomparable codec, which must be canonical and preserve order. */
final class MemComparableTarget implements FuzzTarget {
  @Override
  public String name() {
    return "memcomparable";
  }

  @Override
  public List<byte[]> seeds() {
    byte[] plain = "a key of some length".getBytes(UTF_8);
    return List.of(
        new byte[0],
        plain,
        MemComparable.encode(plain),
        KeyCodec.encode(plain, 42),
        MemComparable.encode(new byte[8]));
  }

  @Override
  public void check(byte[] input) {
    assertThat(MemComparable.decode(MemComparable.encode(input))).isEqualTo(input);
    try {
      assertThat(MemComparable.encode(MemComparable.decode(input))).isEqualTo(input);
    } catch (CorruptionException e) {
      // The input is not a valid encoding.
    }
    byte[] left = Arrays.copyOfRange(input, 0, input.length / 2);
    byte[] right = Arrays.copyOfRange(input, input.length / 2, input.length);
    int order = Integer.signum(Arrays.compareUnsigned(left, right));
    assertThat(order(MemComparable.encode(left), MemComparable.encode(right))).isEqualTo(order);
    checkVersioned(input);
  }

  private static void checkVersioned(byte[] input) {
    try {
      long timestamp = KeyCodec.timestamp(input);
      byte[] key = KeyCodec.truncateTimestamp(input);
      assertThat(KeyCodec.appendTimestamp(key, timestamp)).isEqualTo(input);
      assertThat(KeyCodec.isVersionOf(input, key)).isTrue();
    } catch (CorruptionException e) {
      assertThat(input.length).isLessThan(KeyCodec.TIMESTAMP_LENGTH);
    }
  }

  private static int order(byte[] left, byte[] right) {
    return Integer.signum(Arrays.compareUnsigned(left, right));
  }
}
