package io.rutile.txn.raw;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawPutRequest;

/**
 * A put of one raw key that need not be atomic with compare-and-swap: a {@link RawPutRequest}
 * without {@code for_cas}.
 *
 * @param key the user key; like the value, must not be modified
 * @param cf the CF's name, empty for the default CF
 * @param ttl seconds to live, 0 for no limit
 */
public record RawPut(Context context, byte[] key, byte[] value, String cf, long ttl)
    implements RawPoint {
  static RawPut of(RawPutRequest request) {
    return new RawPut(
        request.getContext(),
        request.getKey().toByteArray(),
        request.getValue().toByteArray(),
        request.getCf(),
        request.getTtl());
  }

  int sizeBytes() {
    return key.length + value.length;
  }
}
