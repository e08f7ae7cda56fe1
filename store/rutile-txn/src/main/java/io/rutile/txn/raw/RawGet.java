package io.rutile.txn.raw;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawGetRequest;

/**
 * A get of one raw key: the fields of a {@link RawGetRequest} that the read path needs.
 *
 * @param key the user key; must not be modified
 * @param cf the CF's name, empty for the default CF
 */
public record RawGet(Context context, byte[] key, String cf) implements RawPoint {
  public static RawGet of(RawGetRequest request) {
    return new RawGet(request.getContext(), request.getKey().toByteArray(), request.getCf());
  }
}
