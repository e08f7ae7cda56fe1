package io.rutile.base.codec;

/** The four bytes that every key of a keyspace starts with in API V2: the mode, then the id. */
public final class KeyspacePrefix {
  private KeyspacePrefix() {}

  public static byte[] raw(int keyspaceId) {
    return of('r', keyspaceId);
  }

  public static byte[] txn(int keyspaceId) {
    return of('x', keyspaceId);
  }

  private static byte[] of(char mode, int id) {
    return new byte[] {(byte) mode, (byte) (id >>> 16), (byte) (id >>> 8), (byte) id};
  }
}
