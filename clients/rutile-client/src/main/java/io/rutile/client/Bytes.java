package io.rutile.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.client.internal.route.Escaped;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable string of bytes: a key or a value.
 *
 * <p>Byte strings compare as the cluster orders keys, lexicographically by unsigned byte. {@link
 * #toString} is readable and safe to log, whatever the bytes are.
 */
public final class Bytes implements Comparable<Bytes> {
  /** The empty byte string. */
  public static final Bytes EMPTY = new Bytes(new byte[0]);

  private final byte[] array;

  private Bytes(byte[] array) {
    this.array = array;
  }

  /** Wraps an array without copying it. No other code may change the array. */
  static Bytes wrap(byte[] array) {
    return new Bytes(array);
  }

  /** Returns the backing array, which must not be changed. */
  byte[] array() {
    return array;
  }

  /** Returns the UTF-8 encoding of a string. */
  public static Bytes of(String text) {
    return new Bytes(text.getBytes(UTF_8));
  }

  /** Returns a copy of an array. */
  public static Bytes of(byte[] bytes) {
    return new Bytes(bytes.clone());
  }

  /** Returns a number as eight big-endian bytes, so that non-negative numbers sort by value. */
  public static Bytes ofLong(long value) {
    return new Bytes(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  /**
   * Parses hexadecimal digits in either case, two for each byte.
   *
   * @throws IllegalArgumentException if the text is anything else
   */
  public static Bytes fromHex(String digits) {
    return new Bytes(HexFormat.of().parseHex(digits));
  }

  /** Returns the number of bytes. */
  public int size() {
    return array.length;
  }

  /** Returns whether there are no bytes. */
  public boolean isEmpty() {
    return array.length == 0;
  }

  /** Returns whether these bytes begin with {@code prefix}. */
  public boolean startsWith(Bytes prefix) {
    return io.rutile.base.bytes.Bytes.startsWith(array, prefix.array);
  }

  /** Returns these bytes followed by {@code suffix}. */
  public Bytes concat(Bytes suffix) {
    return new Bytes(io.rutile.base.bytes.Bytes.concat(array, suffix.array));
  }

  /**
   * Returns the bytes from index {@code from} up to but excluding {@code to}.
   *
   * @throws IndexOutOfBoundsException unless {@code 0 <= from <= to <= size()}
   */
  public Bytes slice(int from, int to) {
    Objects.checkFromToIndex(from, to, array.length);
    return new Bytes(Arrays.copyOfRange(array, from, to));
  }

  /** Returns the bytes in a new array. */
  public byte[] toByteArray() {
    return array.clone();
  }

  /** Decodes the bytes as UTF-8; malformed input becomes the replacement character. */
  public String toUtf8() {
    return new String(array, UTF_8);
  }

  /**
   * Decodes a number encoded by {@link #ofLong}.
   *
   * @throws IllegalStateException unless there are exactly eight bytes
   */
  public long toLong() {
    if (array.length != Long.BYTES) {
      throw new IllegalStateException("a long has 8 bytes, but this value has " + array.length);
    }
    return ByteBuffer.wrap(array).getLong();
  }

  /** Returns two lower-case hexadecimal digits for each byte. */
  public String toHex() {
    return HexFormat.of().formatHex(array);
  }

  /**
   * Returns the bytes for display, as in {@code user/Zoë\x00\xff}. Printable UTF-8 appears as it
   * is, a backslash is doubled, and any other byte is escaped. Use {@link #toUtf8} to get text
   * back.
   */
  @Override
  public String toString() {
    return Escaped.of(array);
  }

  @Override
  public int compareTo(Bytes other) {
    return Arrays.compareUnsigned(array, other.array);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Bytes that && Arrays.equals(array, that.array);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(array);
  }
}
