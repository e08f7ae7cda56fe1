package io.rutile.client.internal.rpc;

import com.google.protobuf.MessageLite;
import io.rutile.rpc.channel.ServerTarget;

/** Sends a request to a store without blocking. Thread-safe. */
public interface Transport {
  <Q extends MessageLite, R> Call<R> send(ServerTarget store, Rpc<Q, R> rpc, Q request);

  /** Sends to whichever store is at the address. */
  default <Q extends MessageLite, R> Call<R> send(String address, Rpc<Q, R> rpc, Q request) {
    return send(new ServerTarget(0, 0, address), rpc, request);
  }

  /** Stops sending new requests on the currently open stream to the store, if there is one. */
  default void retireStream(ServerTarget store) {}
}
