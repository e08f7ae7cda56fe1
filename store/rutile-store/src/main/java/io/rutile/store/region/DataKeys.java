package io.rutile.store.region;

import java.util.Arrays;

/** Converts between region keys and the engine's data keys, which have the prefix 'z'. */
public final class DataKeys {
  public static final byte PREFIX = 'z';
  private static final byte[] MAX = {PREFIX + 1};

  private DataKeys() {}

  public static byte[] of(byte[] key) {
    byte[] dataKey = new byte[key.length + 1];
    dataKey[0] = PREFIX;
    System.arraycopy(key, 0, dataKey, 1, key.length);
    return dataKey;
  }

  /** The data key for an exclusive end key. The empty key maps to the end of all data. */
  public static byte[] endOf(byte[] endKey) {
    return endKey.length == 0 ? MAX.clone() : of(endKey);
  }

  /** Strips the data prefix. */
  public static byte[] origin(byte[] dataKey) {
    return Arrays.copyOfRange(dataKey, 1, dataKey.length);
  }
}
