package io.rutile.client;

/**
 * A key and its value, as a {@link Scan} returns them.
 *
 * @param key the key
 * @param value the value; empty in a scan of {@linkplain Scan#keysOnly keys only}
 */
public record KeyValue(Bytes key, Bytes value) {
  /** Returns {@code key=value}, escaped as by {@link Bytes#toString}. */
  @Override
  public String toString() {
    return key + "=" + value;
  }
}
