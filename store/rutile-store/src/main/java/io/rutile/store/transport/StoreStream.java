package io.rutile.store.transport;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.base.clock.Timers;
import io.rutile.base.error.Async;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.channel.DirectSender;
import io.rutile.rpc.channel.ServerTarget;
import io.rutile.store.pd.PdGateway;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A long-lived gRPC stream of messages ("frames") to one store. It is opened on demand, resolving
 * the address through PD each time, since a store may move. After a failure it backs off
 * exponentially, unless a message arrives from the store.
 *
 * <p>It has its own TCP connection, so that it never waits behind snapshots or other streams, and
 * so that frames can use a {@link DirectSender}.
 *
 * <p>All state, including a subclass's, is guarded by {@code this}; nothing blocks under the lock.
 *
 * @param <F> the type of the frames
 * @param <R> the type of the response that ends the stream
 */
abstract class StoreStream<F extends MessageLite, R> {
  /** The unit of backoff, and how long a stream must stay open for an outage to count as over. */
  private static final long BACKOFF_STEP_NANOS = 200_000_000L;

  /** Kept low, because finding a store at a new IP address takes two attempts. */
  private static final int MAX_BACKOFF_STEPS = 5;

  /** The dependencies for opening streams, all owned by the caller. */
  record Dialer(ChannelPool channels, PdGateway pd, Timers timers) {}

  private enum State {
    IDLE,
    CONNECTING,
    OPEN,
    BACKING_OFF,
    CLOSED
  }

  final long storeId;
  private final String connection;
  private final Dialer dialer;
  private final MethodDescriptor<F, R> method;
  private State state = State.IDLE;
  private @Nullable Call call;

  /** The length of the last backoff, in steps; 0 outside an outage. */
  private int backoffSteps;

  private volatile int remainingBackoffSteps;

  /** {@code number} distinguishes streams of the same method to the same store. */
  StoreStream(long storeId, int number, Dialer dialer, MethodDescriptor<F, R> method) {
    this.connection = method.getFullMethodName() + "#" + number;
    this.storeId = storeId;
    this.dialer = dialer;
    this.method = method;
  }

  /** The stream is about to carry its first frame to this store. Called under the lock. */
  void onOpened(Store store) {}

  /** The next frame to send, null for none. Called under the lock. */
  abstract @Nullable F nextFrame();

  /** Drops what has not been sent. Called under the lock. */
  abstract void discard();

  /** The stream broke or could not be opened. {@code first} is true if this begins an outage. */
  abstract void onFailed(Status status, boolean first);

  /** An outage is over. */
  void onRestored() {}

  /** Whether frames can be sent now or once the stream is open. */
  final synchronized boolean isUsable() {
    return state != State.CLOSED && state != State.BACKING_OFF;
  }

  /**
   * Sends frames while the stream is ready; the rest follow when it is ready again. Avoid calling
   * it with the lock held, because the event loop needs the lock as soon as it wakes.
   */
  final void flush() {
    Call openCall;
    DirectSender direct;
    synchronized (this) {
      if (state == State.IDLE) {
        connect();
      }
      openCall = call;
      if (openCall == null || openCall.draining) {
        return;
      }
      if (openCall.direct == null) {
        openCall.direct = dialer.channels().directSender(openCall.grpc);
      }
      direct = openCall.direct;
      if (direct == null) {
        for (F frame = next(openCall); frame != null; frame = next(openCall)) {
          openCall.requests().onNext(frame);
        }
        return;
      }
      openCall.draining = true;
    }
    direct.eventLoop().execute(() -> drain(openCall, direct));
  }

  private @Nullable F next(Call openCall) {
    return openCall == call && openCall.requests().isReady() ? nextFrame() : null;
  }

  private void drain(Call openCall, DirectSender direct) {
    for (F frame = nextDirect(openCall, direct);
        frame != null;
        frame = nextDirect(openCall, direct)) {
      direct.send(frame.toByteArray());
    }
  }

  /** Sends frames through gRPC until a frame can be sent directly, and returns that frame. */
  private synchronized @Nullable F nextDirect(Call openCall, DirectSender direct) {
    F frame = next(openCall);
    for (; frame != null && !direct.tryReserve(frame.getSerializedSize()); frame = next(openCall)) {
      openCall.requests().onNext(frame);
      direct.onSentThroughGrpc();
    }
    openCall.draining = frame != null;
    return frame;
  }

  /** Called when the store is known to be alive. Ends any backoff after its current step. */
  final void onStoreAlive() {
    if (remainingBackoffSteps > 1) {
      synchronized (this) {
        remainingBackoffSteps = Math.min(remainingBackoffSteps, 1);
      }
    }
  }

  /** Fetches the store's current metadata from PD. */
  final CompletableFuture<Store> store() {
    return dialer.pd().store(storeId).toCompletableFuture();
  }

  /** The connection that all calls to the address share. */
  final Channel sharedChannel(String address) {
    return dialer.channels().channel(target(address));
  }

  private ServerTarget target(String address) {
    return new ServerTarget(dialer.pd().clusterId(), storeId, address);
  }

  final synchronized void close() {
    state = State.CLOSED;
    discard();
    Call openCall = call;
    call = null;
    if (openCall != null) {
      openCall.requests().cancel("store is shutting down", null);
    }
  }

  private void connect() {
    state = State.CONNECTING;
    Async.whenComplete(
        store().thenAccept(this::open),
        (_, failure) -> {
          if (failure != null) {
            fail(
                Status.UNAVAILABLE.withDescription(
                    "failed to look up or connect to the store: " + failure.getMessage()));
          }
        });
  }

  private void open(Store store) {
    String address = PdGateway.peerAddress(store);
    Channel channel = dialer.channels().channel(target(address), connection);
    Call opened = new Call(address, channel.newCall(method, CallOptions.DEFAULT));
    ClientCalls.asyncClientStreamingCall(opened.grpc, opened);
    synchronized (this) {
      if (opened.ended || state != State.CONNECTING) {
        return;
      }
      call = opened;
      state = State.OPEN;
      onOpened(store);
      onReady(opened);
    }
  }

  private synchronized void onReady(Call ready) {
    if (call != ready || !ready.requests().isReady()) {
      return;
    }
    if (backoffSteps > 0) {
      dialer.timers().after(BACKOFF_STEP_NANOS, () -> endOutage(ready));
    }
    flush();
  }

  /**
   * Ends the outage if the call is still open. A store that is starting accepts a stream and then
   * fails it, so an outage ends only once a stream has stayed open for a while.
   */
  private synchronized void endOutage(Call candidate) {
    if (backoffSteps > 0 && call == candidate) {
      backoffSteps = 0;
      onRestored();
    }
  }

  private void fail(Status status) {
    boolean first;
    synchronized (this) {
      if (state == State.CLOSED) {
        return;
      }
      call = null;
      discard();
      state = State.BACKING_OFF;
      first = backoffSteps == 0;
      backoffSteps = Math.clamp(2L * backoffSteps, 1, MAX_BACKOFF_STEPS);
      remainingBackoffSteps = backoffSteps;
    }
    onFailed(status, first);
    dialer.timers().after(BACKOFF_STEP_NANOS, this::backOff);
  }

  private synchronized void backOff() {
    if (state != State.BACKING_OFF) {
      return;
    }
    int left = remainingBackoffSteps - 1;
    remainingBackoffSteps = left;
    if (left > 0) {
      dialer.timers().after(BACKOFF_STEP_NANOS, this::backOff);
    } else {
      state = State.IDLE;
    }
  }

  /** One attempt at the stream. */
  private final class Call implements ClientResponseObserver<F, R> {
    private final String address;
    private @Nullable ClientCallStreamObserver<F> requests;
    volatile boolean ended;
    private final ClientCall<F, R> grpc;
    private @Nullable DirectSender direct;

    /** Whether a drain is scheduled or running on the event loop. */
    private boolean draining;

    Call(String address, ClientCall<F, R> grpc) {
      this.address = address;
      this.grpc = grpc;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<F> stream) {
      requests = stream;
      stream.setOnReadyHandler(() -> onReady(this));
    }

    ClientCallStreamObserver<F> requests() {
      ClientCallStreamObserver<F> started = requests;
      if (started == null) {
        throw new IllegalStateException("the stream to " + address + " is not started");
      }
      return started;
    }

    @Override
    public void onNext(R response) {}

    @Override
    public void onError(Throwable failure) {
      ended = true;
      fail(Status.fromThrowable(failure).withDescription(address + ": " + failure.getMessage()));
    }

    @Override
    public void onCompleted() {
      ended = true;
      fail(Status.UNAVAILABLE.withDescription(address + " closed the stream"));
    }
  }
}
