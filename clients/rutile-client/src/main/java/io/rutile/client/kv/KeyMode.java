package io.rutile.client.kv;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.Keyspace;
import io.rutile.proto.kvrpcpb.APIVersion;

/**
 * The form of a client's keys in requests and in PD's region bounds. API V2 adds the keyspace
 * prefix. Region bounds are encoded, except for raw keys in API V1.
 *
 * @param version the API version that requests declare
 * @param prefix the prefix of every key; empty in API V1
 * @param encodedInPd whether region bounds are memcomparable-encoded keys
 * @deprecated Use {@link io.rutile.client.ClientOptions#withKeyspace}.
 */
@Deprecated(since = "0.3.0")
public record KeyMode(APIVersion version, byte[] prefix, boolean encodedInPd) {
  public static final KeyMode RAW_V1 = new KeyMode(APIVersion.V1, Bytes.EMPTY, false);
  public static final KeyMode TXN_V1 = new KeyMode(APIVersion.V1, Bytes.EMPTY, true);

  public KeyMode {
    prefix = prefix.clone();
  }

  /** Returns a copy of the prefix. */
  @Override
  public byte[] prefix() {
    return prefix.clone();
  }

  public static KeyMode rawV2(int keyspaceId) {
    return new KeyMode(APIVersion.V2, Keyspace.rawV2(keyspaceId).prefix(), true);
  }

  public static KeyMode txnV2(int keyspaceId) {
    return new KeyMode(APIVersion.V2, Keyspace.txnV2(keyspaceId).prefix(), true);
  }
}
