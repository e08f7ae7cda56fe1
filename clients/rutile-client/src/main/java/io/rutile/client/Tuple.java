package io.rutile.client;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An immutable list of elements, packed into bytes that sort as the elements do, from left to
 * right. The encoding is that of FoundationDB's tuple layer, so its libraries for other languages
 * read and write the same bytes. Use a {@link Subspace} for keys, and a tuple for simple values.
 *
 * <p>An element is one of the following. Elements of different types sort in this order:
 *
 * <ol>
 *   <li>null
 *   <li>{@link Bytes}, or a {@code byte[]}, which becomes {@code Bytes}
 *   <li>{@link String}, ordered by code point
 *   <li>a nested {@code Tuple}
 *   <li>an integer: {@link Long}, {@link Integer}, {@link Short}, {@link Byte} or a {@link
 *       BigInteger} of up to 255 bytes. It becomes a {@code Long} if it fits one.
 *   <li>{@link Float}
 *   <li>{@link Double}
 *   <li>{@link Boolean}
 *   <li>{@link UUID}, ordered as unsigned bytes
 * </ol>
 */
public final class Tuple implements Comparable<Tuple> {
  private final List<@Nullable Object> elements;
  private final Bytes packed;

  /** Wraps elements that are already normalized, without copying them. */
  Tuple(List<@Nullable Object> elements) {
    this.elements = Collections.unmodifiableList(elements);
    this.packed = Bytes.wrap(TupleCodec.encode(elements));
  }

  /**
   * Returns the tuple of these elements.
   *
   * @throws IllegalArgumentException if one has another type, or is a string with an unpaired
   *     surrogate
   */
  public static Tuple of(@Nullable Object... elements) {
    List<@Nullable Object> normalized = new ArrayList<>(elements.length);
    for (Object element : elements) {
      normalized.add(normalize(element));
    }
    return new Tuple(normalized);
  }

  static @Nullable Object normalize(@Nullable Object element) {
    if (element instanceof Integer
        || element instanceof Short
        || element instanceof Byte
        || (element instanceof BigInteger big && big.bitLength() < Long.SIZE)) {
      return ((Number) element).longValue();
    }
    return element instanceof byte[] array ? Bytes.of(array) : element;
  }

  /**
   * Decodes what {@link #pack} has encoded.
   *
   * @throws IllegalArgumentException if the bytes are not a tuple, or contain a versionstamp
   */
  public static Tuple unpack(Bytes packed) {
    return TupleCodec.decode(packed.array());
  }

  /** Returns the encoding. */
  public Bytes pack() {
    return packed;
  }

  /** Returns the number of elements. */
  public int size() {
    return elements.size();
  }

  /** Returns an element of any type. */
  public @Nullable Object get(int index) {
    return elements.get(index);
  }

  /**
   * Returns an element of a known type, as in {@code get(0, UUID.class)}.
   *
   * @throws IllegalStateException if it is null or has another type
   */
  public <T> T get(int index, Class<T> type) {
    Object element = elements.get(index);
    if (!type.isInstance(element)) {
      throw new IllegalStateException(
          "element " + index + " of " + this + " is not a " + type.getSimpleName());
    }
    return type.cast(element);
  }

  /** Short for {@code get(index, String.class)}. */
  public String getString(int index) {
    return get(index, String.class);
  }

  /** Short for {@code get(index, Long.class)}. */
  public long getLong(int index) {
    return get(index, Long.class);
  }

  List<@Nullable Object> elements() {
    return elements;
  }

  /**
   * Returns the form that {@code rutile kv} prints and accepts, as in {@code ("order", 42, 1.5,
   * b"\x00", null)}. Strings and bytes are escaped as by {@link Bytes#toString}.
   */
  @Override
  public String toString() {
    StringJoiner text = new StringJoiner(", ", "(", ")");
    for (Object element : elements) {
      if (element instanceof String string) {
        text.add(quoted(Bytes.of(string)));
      } else if (element instanceof Bytes bytes) {
        text.add("b" + quoted(bytes));
      } else {
        text.add(element instanceof Float ? element + "f" : String.valueOf(element));
      }
    }
    return text.toString();
  }

  private static String quoted(Bytes bytes) {
    return '"' + bytes.toString().replace("\"", "\\\"") + '"';
  }

  @Override
  public int compareTo(Tuple other) {
    return packed.compareTo(other.packed);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Tuple that && packed.equals(that.packed);
  }

  @Override
  public int hashCode() {
    return packed.hashCode();
  }
}
