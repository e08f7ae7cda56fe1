package io.rutile.client.internal.rpc;

import com.google.protobuf.MessageLite;
import io.rutile.rpc.channel.ServerTarget;

/** Sends a request to a store without blocking. Thread-safe. */
public interface Transport {
  <Q extends MessageLite, R> Call<R> send(ServerTarget store, Rpc<Q, R> rpc, Q request);

  /** Stops sending new requests on the currently open stream to the store, if there is one. */
  default void retireStream(ServerTarget store) {}
}
