package io.rutile.txn.raw;

import io.rutile.proto.kvrpcpb.Context;

/**
 * A lightweight request for one raw key. Consecutive requests of a BatchCommands message with equal
 * contexts share one context object, so contexts can be compared by identity first.
 */
public sealed interface RawPoint permits RawGet, RawPut {
  Context context();
}
