package io.rutile.client;

import org.jspecify.annotations.Nullable;

/**
 * The keys that are {@linkplain Tuple tuples} with the same first elements, such as a table or an
 * index. Immutable.
 *
 * <pre>{@code
 * Subspace orders = Subspace.of("order");
 * txn.put(orders.key("ann", 42), value);
 * for (KeyValue order : txn.scan(orders.range("ann"))) {
 *   long id = orders.unpack(order.key()).getLong(1);
 * }
 * }</pre>
 */
public final class Subspace {
  private static final Bytes BELOW_ELEMENTS = Bytes.fromHex("00");
  private static final Bytes ABOVE_ELEMENTS = Bytes.fromHex("ff");

  private final Bytes prefix;

  private Subspace(Bytes prefix) {
    this.prefix = prefix;
  }

  /** Returns the subspace of the keys that begin with these elements. */
  public static Subspace of(@Nullable Object... elements) {
    return new Subspace(Tuple.of(elements).pack());
  }

  /** Returns the subspace of this one's keys that continue with these elements. */
  public Subspace subspace(@Nullable Object... elements) {
    return new Subspace(key(elements));
  }

  /**
   * Returns the key that continues with these elements. Without any, it is the prefix to
   * {@linkplain Rutile#watch(Bytes) watch}.
   */
  public Bytes key(@Nullable Object... elements) {
    return prefix.concat(Tuple.of(elements).pack());
  }

  /**
   * Returns the keys that continue with these elements and at least one more. So {@code
   * range("ann")} has neither {@code key("ann")} nor {@code key("anna", 1)}.
   */
  public Range range(@Nullable Object... elements) {
    Bytes key = key(elements);
    return new Range(key.concat(BELOW_ELEMENTS), key.concat(ABOVE_ELEMENTS));
  }

  /**
   * Returns the elements that were passed to {@link #key}.
   *
   * @throws IllegalArgumentException if the key is not in this subspace
   */
  public Tuple unpack(Bytes key) {
    if (!key.startsWith(prefix)) {
      throw new IllegalArgumentException("key \"" + key + "\" is not in the subspace " + this);
    }
    return Tuple.unpack(key.slice(prefix.size(), key.size()));
  }

  /** Returns the first elements, as {@link Tuple#toString} does. */
  @Override
  public String toString() {
    return Tuple.unpack(prefix).toString();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Subspace that && prefix.equals(that.prefix);
  }

  @Override
  public int hashCode() {
    return prefix.hashCode();
  }
}
