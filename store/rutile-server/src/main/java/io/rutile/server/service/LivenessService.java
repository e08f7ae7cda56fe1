package io.rutile.server.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.livenesspb.Closed;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.livenesspb.LivenessGrpc;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.store.Store;
import java.util.concurrent.atomic.AtomicBoolean;

/** Receives other stores' liveness heartbeats, on the event loop. */
final class LivenessService extends LivenessGrpc.LivenessImplBase {
  private final Store store;
  private final OpenStreams streams;

  LivenessService(Store store, OpenStreams streams) {
    this.store = store;
    this.streams = streams;
  }

  @Override
  public StreamObserver<Heartbeat> heartbeats(StreamObserver<Closed> call) {
    Heartbeats heartbeats = new Heartbeats(call);
    if (!store.liveness().isEnabled()) {
      heartbeats.end(Status.UNIMPLEMENTED.withDescription("store liveness is turned off"));
    }
    return heartbeats;
  }

  /**
   * A heartbeat for another store ends the stream, so that the sender looks the address up again.
   */
  private final class Heartbeats implements StreamObserver<Heartbeat> {
    private final StreamObserver<Closed> call;
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Runnable unregister;

    Heartbeats(StreamObserver<Closed> call) {
      this.call = call;
      this.unregister =
          streams.add(
              () -> refuse(Status.UNAVAILABLE.withDescription("the store is shutting down")));
    }

    @Override
    public void onNext(Heartbeat heartbeat) {
      if (store.liveness().accepts(heartbeat)) {
        store.onHeartbeat(heartbeat);
      } else {
        end(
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

    void end(Status status) {
      unregister.run();
      refuse(status);
    }

    private void refuse(Status status) {
      if (ended.compareAndSet(false, true)) {
        call.onError(status.asRuntimeException());
      }
    }

    @Override
    public void onError(Throwable failure) {
      unregister.run();
    }

    @Override
    public void onCompleted() {
      unregister.run();
      if (ended.compareAndSet(false, true)) {
        call.onNext(Closed.getDefaultInstance());
        call.onCompleted();
      }
    }
  }
}
