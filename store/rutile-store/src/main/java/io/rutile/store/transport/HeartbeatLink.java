package io.rutile.store.transport;

import io.grpc.Status;
import io.rutile.proto.livenesspb.Closed;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.livenesspb.LivenessGrpc;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The stream of liveness heartbeats to one store. It has a TCP connection of its own, so that it
 * never waits behind Raft entries or snapshots, and no queue: a heartbeat replaces an unsent one.
 */
final class HeartbeatLink extends StoreStream<Heartbeat, Closed> {
  /** Raft, snapshots and forwarded calls number their connections from 0 up. */
  private static final int CONNECTION = -1;

  private final LongConsumer unsupported;
  private @Nullable Heartbeat unsent;

  /**
   * @param unsupported told the store's id whenever it refuses the stream as unimplemented
   */
  HeartbeatLink(long storeId, Dialer dialer, LongConsumer unsupported) {
    super(storeId, dialer, LivenessGrpc.getHeartbeatsMethod(), CONNECTION);
    this.unsupported = unsupported;
  }

  synchronized void send(Heartbeat heartbeat) {
    if (isUsable()) {
      unsent = heartbeat;
      flush();
    }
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
      unsupported.accept(storeId);
    }
  }
}
