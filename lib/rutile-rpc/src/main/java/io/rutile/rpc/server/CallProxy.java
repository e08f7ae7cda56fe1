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
  private static final int ON_READY_THRESHOLD_BYTES = 256;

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
    BufferedBytes partialResponse = new BufferedBytes(memory.buffers);
    ClientCall<Q, R> outgoing =
        target.newCall(
            call.getMethodDescriptor(),
            CallOptions.DEFAULT
                .withOnReadyThreshold(ON_READY_THRESHOLD_BYTES)
                .withStreamTracerFactory(new InboundSizeTracer(partialResponse)));
    ResponseRelay<Q, R> relay =
        new ResponseRelay<>(call, outgoing, memory, partialResponse, windowBytes);
    CallerChain.append(headers, call);
    outgoing.start(relay, headers);
    outgoing.request(1);
    if (call.getMethodDescriptor().getType().clientSendsOneMessage()) {
      call.request(1);
    } else {
      // Wait until the outgoing call is ready: without a connection, it would keep a decoded
      // message on the heap.
      relay.requests.onSent();
    }
    return new RequestRelay<>(outgoing, relay);
  }

  /** Relays requests from the caller to the target. */
  private static final class RequestRelay<Q, R> extends ServerCall.Listener<Q> {
    private final ClientCall<Q, R> outgoing;
    private final ResponseRelay<Q, R> relay;
    private boolean rejected;

    RequestRelay(ClientCall<Q, R> outgoing, ResponseRelay<Q, R> relay) {
      this.outgoing = outgoing;
      this.relay = relay;
    }

    @Override
    public void onMessage(Q message) {
      MethodDescriptor<Q, R> method = relay.call.getMethodDescriptor();
      long bytes = MemoryQuotaInterceptor.sizeOf(message, method.getRequestMarshaller());
      if (relay.requests.buffers.reserve(bytes)) {
        outgoing.sendMessage(message);
        relay.requests.onSent();
      } else {
        rejected = true;
      }
    }

    @Override
    public void onHalfClose() {
      if (!rejected) {
        outgoing.halfClose();
      }
    }

    @Override
    public void onCancel() {
      cancelOutgoing();
    }

    @Override
    public void onComplete() {
      cancelOutgoing(); // An interceptor may have closed the call.
    }

    private void cancelOutgoing() {
      if (!relay.ended) {
        relay.ended = true;
        outgoing.cancel("the caller cancelled", null);
        // After a lost connection, gRPC frees received messages only by delivering them.
        outgoing.request(Integer.MAX_VALUE);
      }
    }

    @Override
    public void onReady() {
      relay.responses.requestNextIfReady();
    }
  }

  /** Relays responses from the target to the caller. */
  private static final class ResponseRelay<Q, R> extends ClientCall.Listener<R> {
    private final ServerCall<Q, R> call;
    private final BufferedBytes partialResponse;
    private final CallMemory memory;
    private final int windowBytes;
    final FlowControl requests;
    final FlowControl responses;
    volatile boolean ended;

    ResponseRelay(
        ServerCall<Q, R> call,
        ClientCall<Q, R> outgoing,
        CallMemory memory,
        BufferedBytes partialResponse,
        int windowBytes) {
      this.memory = memory;
      this.windowBytes = windowBytes;
      this.call = call;
      this.partialResponse = partialResponse;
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
      partialResponse.release();
      call.sendMessage(message);
      if (call.getMethodDescriptor().getType().serverSendsOneMessage()
          || call.isReady()
          || responses.buffers.reserve(windowBytes)) {
        responses.onSent();
      }
    }

    @Override
    public void onReady() {
      requests.requestNextIfReady();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      boolean open = !ended;
      ended = true;
      // The account may outlive this call, if the caller's stream has several targets.
      partialResponse.release();
      requests.buffers.release();
      responses.buffers.release();
      // If a request was rejected for lack of memory, the interceptor closes the call.
      if (open && !call.isCancelled() && memory.rejection() == null) {
        call.close(status, trailers);
      }
    }
  }

  /** Flow control for one direction: requests the next message once the receiver is ready. */
  private static final class FlowControl {
    /** The buffered bytes, which are released once the receiver is ready. */
    final BufferedBytes buffers;

    private final BooleanSupplier receiverReady;
    private final Runnable requestNext;
    private boolean requestPending;

    FlowControl(BufferAccount account, BooleanSupplier receiverReady, Runnable requestNext) {
      this.buffers = new BufferedBytes(account);
      this.receiverReady = receiverReady;
      this.requestNext = requestNext;
    }

    synchronized void onSent() {
      // Set the flag before checking, so that a concurrent ready signal is not missed.
      requestPending = true;
      requestNextIfReady();
    }

    synchronized void requestNextIfReady() {
      if (requestPending && receiverReady.getAsBoolean()) {
        requestPending = false;
        buffers.release();
        requestNext.run();
      }
    }
  }

  /** The bytes that the outgoing connection buffers for the call. Thread-safe. */
  private record BufferedBytes(BufferAccount account, AtomicLong reservedBytes) {
    BufferedBytes(BufferAccount account) {
      this(account, new AtomicLong());
    }

    /** Returns false if the incoming call is evicted, which also cancels the outgoing call. */
    boolean reserve(long bytes) {
      reservedBytes.addAndGet(bytes);
      account.addExternal(bytes);
      return account.admit();
    }

    void release() {
      account.addExternal(-reservedBytes.getAndSet(0));
    }
  }

  /**
   * Accounts for a response as it arrives, because gRPC buffers a whole message regardless of the
   * flow-control window.
   */
  private static final class InboundSizeTracer extends ClientStreamTracer.Factory {
    private final BufferedBytes partialResponse;

    InboundSizeTracer(BufferedBytes partialResponse) {
      this.partialResponse = partialResponse;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void inboundWireSize(long bytes) {
          var _ = partialResponse.reserve(bytes);
        }
      };
    }
  }
}
