package io.rutile.region;

/**
 * The old value of a key that a write changes, as far as the writer knows it. Saves CDC a lookup.
 */
public sealed interface OldValue {
  /** The changed key, encoded, without a timestamp. */
  byte[] key();

  /**
   * The writer read the old value.
   *
   * @param value the old value; empty if the key had none
   */
  record Known(byte[] key, byte[] value) implements OldValue {}

  /** A long value, stored in the default CF under its transaction's start_ts. */
  record Long(byte[] key, long startTs) implements OldValue {}

  /** The previous version is the write CF record at this commit_ts. */
  record Version(byte[] key, long commitTs) implements OldValue {}

  /** The writer did not read the old value. */
  record Unknown(byte[] key) implements OldValue {}
}
