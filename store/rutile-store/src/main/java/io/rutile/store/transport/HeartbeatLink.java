package io.rutile.store.transport;

import io.grpc.Status;
import io.rutile.proto.livenesspb.Closed;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.livenesspb.LivenessGrpc;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** The stream of liveness heartbeats to one store. A heartbeat replaces any unsent one. */
final class HeartbeatLink extends StoreStream<Heartbeat, Closed> {
  private final LongConsumer onUnsupported;
  private @Nullable Heartbeat unsent;

  /** {@code onUnsupported} gets the store's ID whenever it rejects the stream as unimplemented. */
  HeartbeatLink(long storeId, Dialer dialer, LongConsumer onUnsupported) {
    super(storeId, 0, dialer, LivenessGrpc.getHeartbeatsMethod());
    this.onUnsupported = onUnsupported;
  }

  void send(Heartbeat heartbeat) {
    synchronized (this) {
      unsent = isUsable() ? heartbeat : null;
    }
    flush();
  }

  @Override
  @Nullable Heartbeat nextFrame() {
    Heartbeat next = unsent;
    unsent = null;
    return next;
  }

  @Override
  void discard() {
    unsent = null;
  }

  @Override
  void onFailed(Status status, boolean first) {
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      onUnsupported.accept(storeId);
    }
  }
}
