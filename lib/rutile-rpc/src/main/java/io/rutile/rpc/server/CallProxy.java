package io.rutile.rpc.server;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rutile.rpc.access.CallerChain;
import io.rutile.rpc.buffers.BufferAccount;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Forwards a call of any type from a {@link OnePortServer} to another server, and relays the
 * responses.
 *
 * <p>A message is requested from one side only when the other is ready, so a proxied stream runs at
 * the speed of its slower end and buffers one message. The outgoing call's network buffers count
 * toward the caller's {@link BufferAccount}.
 */
public final class CallProxy {
  /** The flow-control window of a store's forwarded calls. */
  public static final int WINDOW_BYTES = 1 << 20;

  /**
   * The on-ready threshold of the outgoing call. It is small because the queue of a ready call is
   * not accounted for, and queued tiny messages take many times their own size.
   */
  private static final int READY_BYTES = 256;

  private CallProxy() {}

  /**
   * Starts the call on {@code target} with {@code headers}, on behalf of the original caller.
   *
   * @param windowBytes the flow-control window of {@code target}
   * @return the listener for the interceptor to return
   */
  public static <Q, R> ServerCall.Listener<Q> start(
      ServerCall<Q, R> call, Metadata headers, Channel target, int windowBytes) {
    CallMemory memory = CallMemory.current();
    Buffers partial = new Buffers(memory.buffers);
    ClientCall<Q, R> outgoing =
        target.newCall(
            call.getMethodDescriptor(),
            CallOptions.DEFAULT
                .withOnReadyThreshold(READY_BYTES)
                .withStreamTracerFactory(new Receiving(partial)));
    Responses<Q, R> relay = new Responses<>(call, outgoing, memory, partial, windowBytes);
    CallerChain.append(headers, call);
    outgoing.start(relay, headers);
    outgoing.request(1);
    if (call.getMethodDescriptor().getType().clientSendsOneMessage()) {
      call.request(1);
    } else {
      // Wait until the outgoing call is ready: without a connection, it would keep a decoded
      // message on the heap.
      relay.requests.sent();
    }
    return new Requests<>(outgoing, relay);
  }

  /** Relays requests from the caller to the target. */
  private static final class Requests<Q, R> extends ServerCall.Listener<Q> {
    private final ClientCall<Q, R> outgoing;
    private final Responses<Q, R> relay;
    private boolean refused;

    Requests(ClientCall<Q, R> outgoing, Responses<Q, R> relay) {
      this.outgoing = outgoing;
      this.relay = relay;
    }

    @Override
    public void onMessage(Q message) {
      MethodDescriptor<Q, R> method = relay.call.getMethodDescriptor();
      long bytes = MemoryQuotaInterceptor.sizeOf(message, method.getRequestMarshaller());
      if (relay.requests.buffers.reserve(bytes)) {
        outgoing.sendMessage(message);
        relay.requests.sent();
      } else {
        refused = true;
      }
    }

    @Override
    public void onHalfClose() {
      if (!refused) {
        outgoing.halfClose();
      }
    }

    @Override
    public void onCancel() {
      abandon();
    }

    @Override
    public void onComplete() {
      abandon(); // An interceptor may have closed the call.
    }

    private void abandon() {
      if (!relay.ended) {
        relay.ended = true;
        outgoing.cancel("the caller cancelled", null);
        // After a lost connection, gRPC frees the messages that it has received only by delivering
        // them.
        outgoing.request(Integer.MAX_VALUE);
      }
    }

    @Override
    public void onReady() {
      relay.responses.ready();
    }
  }

  /** Relays responses from the target to the caller. */
  private static final class Responses<Q, R> extends ClientCall.Listener<R> {
    private final ServerCall<Q, R> call;
    private final Buffers partial;
    private final CallMemory memory;
    private final int windowBytes;
    final FlowControl requests;
    final FlowControl responses;
    volatile boolean ended;

    Responses(
        ServerCall<Q, R> call,
        ClientCall<Q, R> outgoing,
        CallMemory memory,
        Buffers partial,
        int windowBytes) {
      this.memory = memory;
      this.windowBytes = windowBytes;
      this.call = call;
      this.partial = partial;
      this.requests = new FlowControl(memory.buffers, outgoing::isReady, () -> call.request(1));
      this.responses = new FlowControl(memory.buffers, call::isReady, () -> outgoing.request(1));
    }

    @Override
    public void onHeaders(Metadata headers) {
      call.sendHeaders(headers);
    }

    @Override
    public void onMessage(R message) {
      if (ended) {
        return;
      }
      partial.release();
      call.sendMessage(message);
      if (call.getMethodDescriptor().getType().serverSendsOneMessage()
          || call.isReady()
          || responses.buffers.reserve(windowBytes)) {
        responses.sent();
      }
    }

    @Override
    public void onReady() {
      requests.ready();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      boolean open = !ended;
      ended = true;
      // The account may outlive this call, if the caller's stream has several targets.
      partial.release();
      requests.buffers.release();
      responses.buffers.release();
      // If a request was rejected for lack of memory, the interceptor closes the call.
      if (open && !call.isCancelled() && memory.refusal() == null) {
        call.close(status, trailers);
      }
    }
  }

  /** Flow control for one direction: requests the next message once the receiver is ready. */
  private static final class FlowControl {
    /** The buffered bytes, which are released once the receiver is ready. */
    final Buffers buffers;

    private final BooleanSupplier receiverReady;
    private final Runnable requestNext;
    private boolean owed;

    FlowControl(BufferAccount account, BooleanSupplier receiverReady, Runnable requestNext) {
      this.buffers = new Buffers(account);
      this.receiverReady = receiverReady;
      this.requestNext = requestNext;
    }

    synchronized void sent() {
      // Set the flag before checking, so that a concurrent ready signal is not missed.
      owed = true;
      ready();
    }

    synchronized void ready() {
      if (owed && receiverReady.getAsBoolean()) {
        owed = false;
        buffers.release();
        requestNext.run();
      }
    }
  }

  /** The bytes that the outgoing connection buffers for the call. Thread-safe. */
  private record Buffers(BufferAccount account, AtomicLong held) {
    Buffers(BufferAccount account) {
      this(account, new AtomicLong());
    }

    /** Returns false if the incoming call is evicted, which also cancels the outgoing call. */
    boolean reserve(long bytes) {
      held.addAndGet(bytes);
      account.addExternal(bytes);
      return account.admit();
    }

    void release() {
      account.addExternal(-held.getAndSet(0));
    }
  }

  /**
   * Accounts for a response as it arrives, because gRPC buffers a whole message regardless of the
   * flow-control window.
   */
  private static final class Receiving extends ClientStreamTracer.Factory {
    private final Buffers partial;

    Receiving(Buffers partial) {
      this.partial = partial;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void inboundWireSize(long bytes) {
          var _ = partial.reserve(bytes);
        }
      };
    }
  }
}
