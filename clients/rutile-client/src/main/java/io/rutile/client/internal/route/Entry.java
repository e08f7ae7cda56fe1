package io.rutile.client.internal.route;

import io.rutile.proto.kvrpcpb.KvPair;

/** A user's key and its value. */
public record Entry(byte[] key, byte[] value) {
  public static Entry of(KvPair pair, Keyspace keyspace) {
    return new Entry(keyspace.fromResponse(pair.getKey()), pair.getValue().toByteArray());
  }
}
