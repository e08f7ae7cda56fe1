package io.rutile.txn.raw;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawGetRequest;

/**
 * A get of one raw key: a {@link RawGetRequest} as the read path needs it.
 *
 * @param key the client's key; belongs to the get, nobody changes it
 * @param family the column family by name, empty for the default one
 */
public record RawGet(Context context, byte[] key, String family) implements RawPoint {
  public static RawGet of(RawGetRequest request) {
    return new RawGet(request.getContext(), request.getKey().toByteArray(), request.getCf());
  }
}
