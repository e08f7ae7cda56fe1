package io.rutile.txn.raw;

import io.rutile.proto.kvrpcpb.Context;

/**
 * A request for one raw key, as little as the store needs of it. Those of a frame that ask alike
 * share one context object, so that nobody has to compare contexts field by field.
 */
public sealed interface RawPoint permits RawGet, RawPut {
  Context context();
}
