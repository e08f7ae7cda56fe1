package io.rutile.client.internal.rpc;

import com.google.protobuf.MessageLite;

/** Sends a request to a store without blocking. Safe for use by any thread. */
public interface Transport {
  <Q extends MessageLite, A> Call<A> send(String address, Rpc<Q, A> rpc, Q request);
}
