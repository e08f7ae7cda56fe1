package io.rutile.base.codec;

/** Builds the four-byte key prefix of an API V2 keyspace: the mode byte, then the keyspace ID. */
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
