package io.rutile.server.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.livenesspb.Closed;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.livenesspb.LivenessGrpc;
import io.rutile.rpc.server.LongLivedCall;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.store.Store;
import java.io.IOException;

/** Receives other stores' liveness heartbeats, on the event loop. */
final class LivenessService extends LivenessGrpc.LivenessImplBase {
  private final Store store;
  private final OpenStreams streams;

  LivenessService(Store store, OpenStreams streams) {
    this.store = store;
    this.streams = streams;
  }

  @Override
  public StreamObserver<Heartbeat> heartbeats(StreamObserver<Closed> observer) {
    LongLivedCall<Closed> call = LongLivedCall.open(observer, streams);
    if (!store.liveness().isEnabled()) {
      call.end(Status.UNIMPLEMENTED.withDescription("store liveness is turned off"));
    }
    return new Heartbeats(call);
  }

  /** A heartbeat for another store ends the stream, so the sender looks up the address again. */
  private final class Heartbeats extends StoreMessages<Heartbeat, Closed> {
    Heartbeats(LongLivedCall<Closed> call) {
      super(call, Closed.getDefaultInstance());
    }

    @Override
    Heartbeat parse(byte[] message) throws IOException {
      return Heartbeat.parseFrom(message);
    }

    @Override
    void deliver(Heartbeat heartbeat) {
      if (store.liveness().accepts(heartbeat)) {
        store.onHeartbeat(heartbeat);
      } else {
        call.end(
            Status.INVALID_ARGUMENT.withDescription(
                "heartbeat from store "
                    + heartbeat.getFromStoreId()
                    + " for store "
                    + heartbeat.getToStoreId()
                    + " of cluster "
                    + Long.toUnsignedString(heartbeat.getClusterId())
                    + " reached store "
                    + store.storeId()
                    + " of cluster "
                    + Long.toUnsignedString(store.clusterId())));
      }
    }
  }
}
