package io.rutile.store.transport;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.base.clock.Timers;
import io.rutile.base.release.StoreProgram;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.raftserverpb.Done;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.tikvpb.BatchRaftMessage;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.store.pd.PdGateway;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stream of messages to one store. It is opened by the first message, and again some time after
 * it broke; the address comes from PD each time, since a store may move. State is guarded by {@code
 * this}; nothing blocks under the lock.
 */
final class StoreLink {
  private static final Logger LOG = LoggerFactory.getLogger(StoreLink.class);

  /** Messages that wait for a link; about as many as a loop turn makes for thousands of regions. */
  private static final int QUEUE_MAX = 16_384;

  /** Their bytes, which the store keeps alive for as long as the other side takes nothing. */
  private static final long QUEUE_BYTES_MAX = 64L << 20;

  private static final int FRAME_BYTES_MAX = 8 << 20;
  private static final long RETRY_NANOS = 200_000_000L;

  private enum State {
    IDLE,
    CONNECTING,
    OPEN,
    CLOSED
  }

  private final long storeId;
  private final ChannelPool channels;
  private final PdGateway pd;
  private final Timers timers;
  private final IntSupplier frameMessagesMax;
  private final LongConsumer unreachable;
  private final ArrayDeque<RaftMessage> queue = new ArrayDeque<>();
  private long queuedBytes;
  private State state = State.IDLE;
  private @Nullable Frames frames;
  private boolean waitingToRetry;

  /** Whether the other store runs TiKV, as PD knew when the link was opened. */
  private boolean toTikv;

  /** Whether the log says that the link is broken: each outage is told once. */
  private boolean brokenTold;

  /**
   * @param frameMessagesMax how many messages are sent together
   */
  StoreLink(
      long storeId,
      ChannelPool channels,
      PdGateway pd,
      Timers timers,
      IntSupplier frameMessagesMax,
      LongConsumer unreachable) {
    this.storeId = storeId;
    this.frameMessagesMax = frameMessagesMax;
    this.timers = timers;
    this.channels = channels;
    this.pd = pd;
    this.unreachable = unreachable;
  }

  /** Sends messages, or has them wait for the link; returns how many were not dropped. */
  synchronized int send(List<RaftMessage> messages) {
    if (state == State.CLOSED || waitingToRetry) {
      return 0;
    }
    int taken = 0;
    while (taken < messages.size() && queue.size() < QUEUE_MAX && queuedBytes < QUEUE_BYTES_MAX) {
      RaftMessage message = messages.get(taken++);
      queue.add(message);
      queuedBytes += message.getSerializedSize();
    }
    if (state == State.IDLE) {
      connect();
    }
    flush();
    return taken;
  }

  private synchronized void onReady() {
    Frames ready = frames;
    if (brokenTold && ready != null) {
      timers.after(RETRY_NANOS, () -> heal(ready));
    }
    flush();
  }

  /** A store that is starting takes a stream, and refuses it at once: one that lasts is whole. */
  private synchronized void heal(Frames lasting) {
    if (brokenTold && frames == lasting) {
      brokenTold = false;
      LOG.atInfo().addKeyValue("store_id", storeId).log("Raft connection to store restored");
    }
  }

  /** Sends what is queued, as far as the stream takes it; the rest goes when it is ready again. */
  private void flush() {
    Frames open = frames;
    if (state != State.OPEN || open == null) {
      return;
    }
    while (!queue.isEmpty() && open.requests().isReady()) {
      BatchRaftMessage.Builder frame = BatchRaftMessage.newBuilder();
      int bytes = 0;
      while (!queue.isEmpty()
          && frame.getMsgsCount() < frameMessagesMax.getAsInt()
          && bytes < FRAME_BYTES_MAX) {
        RaftMessage message = queue.remove();
        bytes += message.getSerializedSize();
        queuedBytes -= message.getSerializedSize();
        if (toTikv) {
          frame.addAllMsgs(ReadIndexContext.forTikv(message));
        } else {
          frame.addMsgs(message);
        }
      }
      open.requests().onNext(frame.build());
    }
  }

  /** The store as PD knows it now. */
  CompletableFuture<Store> store() {
    return pd.store(storeId).toCompletableFuture();
  }

  /** Where a store listens to others. */
  static String addressOf(Store store) {
    return store.getPeerAddress().isEmpty() ? store.getAddress() : store.getPeerAddress();
  }

  synchronized void close() {
    state = State.CLOSED;
    queue.clear();
    queuedBytes = 0;
    if (frames != null) {
      frames.requests().cancel("store is shutting down", null);
      frames = null;
    }
  }

  private void connect() {
    state = State.CONNECTING;
    store()
        .whenComplete((store, failure) -> {
          if (failure != null) {
            broken(null, "failed to resolve the store address through PD: " + failure.getMessage());
          } else {
            open(addressOf(store), StoreProgram.of(store.getGitHash(), "") == StoreProgram.TIKV);
          }
        });
  }

  private void open(String address, boolean isTikv) {
    Frames opened = new Frames(address);
    ClientCalls.asyncClientStreamingCall(
        channels.channel(address).newCall(TikvGrpc.getBatchRaftMethod(), CallOptions.DEFAULT),
        opened);
    synchronized (this) {
      if (opened.ended || state != State.CONNECTING) {
        return;
      }
      frames = opened;
      toTikv = isTikv;
      state = State.OPEN;
      flush();
    }
  }

  private void broken(@Nullable Frames source, String reason) {
    synchronized (this) {
      if (state == State.CLOSED || (source != null && frames != null && frames != source)) {
        return;
      }
      frames = null;
      queue.clear();
      queuedBytes = 0;
      state = State.IDLE;
      waitingToRetry = true;
      if (!brokenTold) {
        brokenTold = true;
        LOG.atInfo()
            .addKeyValue("store_id", storeId)
            .addKeyValue("reason", reason)
            .log("Raft connection to store lost");
      }
    }
    unreachable.accept(storeId);
    timers.after(RETRY_NANOS, this::mayRetry);
  }

  private synchronized void mayRetry() {
    waitingToRetry = false;
  }

  /** One stream. */
  private final class Frames implements ClientResponseObserver<BatchRaftMessage, Done> {
    private final String address;
    private @Nullable ClientCallStreamObserver<BatchRaftMessage> requests;
    volatile boolean ended;

    Frames(String address) {
      this.address = address;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<BatchRaftMessage> stream) {
      requests = stream;
      stream.setOnReadyHandler(StoreLink.this::onReady);
    }

    ClientCallStreamObserver<BatchRaftMessage> requests() {
      ClientCallStreamObserver<BatchRaftMessage> started = requests;
      if (started == null) {
        throw new IllegalStateException("the stream to " + address + " is not started");
      }
      return started;
    }

    @Override
    public void onNext(Done done) {}

    @Override
    public void onError(Throwable failure) {
      ended = true;
      broken(this, address + ": " + failure.getMessage());
    }

    @Override
    public void onCompleted() {
      ended = true;
      broken(this, address + " closed the stream");
    }
  }
}
