package io.rutile.txn.raw;

import io.rutile.proto.kvrpcpb.Context;

/**
 * A lightweight request for one raw key. Requests that arrive in one BatchCommands message with
 * equal contexts share one context object, so contexts can be compared by identity.
 */
public sealed interface RawPoint permits RawGet, RawPut {
  Context context();
}
