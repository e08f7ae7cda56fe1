package io.rutile.region;

/**
 * What a key had before a write that begins to change it, as far as the writer knows. Whoever tells
 * others of the change need not look for it then.
 */
public sealed interface ValueBefore {
  /** The changed key, encoded, without a timestamp. */
  byte[] key();

  /**
   * The value itself.
   *
   * @param value empty when there was none
   */
  record Known(byte[] key, byte[] value) implements ValueBefore {}

  /** A long value, which stands in the default family by the start of its transaction. */
  record Long(byte[] key, long startTs) implements ValueBefore {}

  /** The record of the last change stands in the write family under this timestamp. */
  record Version(byte[] key, long commitTs) implements ValueBefore {}

  /** Nobody has looked. */
  record Unknown(byte[] key) implements ValueBefore {}
}
