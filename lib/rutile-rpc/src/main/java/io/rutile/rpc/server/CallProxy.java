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
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Hands a call that came in to another server, whatever its kind, and its answers back.
 *
 * <p>A message is asked for on one side when the other side can take it, so a proxied stream is as
 * slow as its slower end and buffers one message. What the onward call holds in network buffers
 * counts against the {@link TransportQuota}, and a call that does not fit is reset.
 */
public final class CallProxy {
  /** The flow-control window of a store's forwarded calls. */
  public static final int WINDOW_BYTES = 1 << 20;

  /** gRPC serializes into buffers of up to this size, which the allocator rounds up. */
  private static final int ROUNDING_BYTES = 1 << 20;

  /** Several times the heap that a paused call's frames take if they are tiny. */
  static final int FRAME_OBJECTS_BYTES = 512 << 10;

  /** A ready call's queue is not counted, and tiny messages take many times their size in it. */
  private static final int READY_BYTES = 256;

  private CallProxy() {}

  /**
   * Starts the call on {@code target} with {@code headers}, in the name of the original caller.
   *
   * @param windowBytes the flow-control window of {@code target}
   * @return what an interceptor returns for the call
   */
  public static <Q, R> ServerCall.Listener<Q> start(
      ServerCall<Q, R> call, Metadata headers, Channel target, int windowBytes) {
    Buffers partial = new Buffers();
    ClientCall<Q, R> onward =
        target.newCall(
            call.getMethodDescriptor(),
            CallOptions.DEFAULT
                .withOnReadyThreshold(READY_BYTES)
                .withStreamTracerFactory(new Receiving(partial)));
    Answers<Q, R> answers = new Answers<>(call, onward, partial, windowBytes);
    CallerChain.append(headers, call);
    onward.start(answers, headers);
    onward.request(1);
    if (call.getMethodDescriptor().getType().clientSendsOneMessage()) {
      call.request(1);
    } else {
      // Until it has a connection, the onward call would keep a decoded message on the heap.
      answers.requests.sent();
    }
    return new Requests<>(onward, answers);
  }

  /** From the caller to the target. */
  private static final class Requests<Q, R> extends ServerCall.Listener<Q> {
    private final ClientCall<Q, R> onward;
    private final Answers<Q, R> answers;
    private boolean refused;

    Requests(ClientCall<Q, R> onward, Answers<Q, R> answers) {
      this.onward = onward;
      this.answers = answers;
    }

    @Override
    public void onMessage(Q message) {
      MethodDescriptor<Q, R> method = answers.call.getMethodDescriptor();
      long bytes = BufferedCall.sizeOf(message, method.getRequestMarshaller());
      if (answers.requests.buffers.reserve(bytes + Math.min(bytes, ROUNDING_BYTES))) {
        onward.sendMessage(message);
        answers.requests.sent();
      } else {
        refused = true;
      }
    }

    @Override
    public void onHalfClose() {
      if (!refused) {
        onward.halfClose();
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
      if (!answers.ended) {
        answers.ended = true;
        onward.cancel("the caller cancelled", null);
        // If the connection is lost, gRPC frees what it has received only by delivering it.
        onward.request(Integer.MAX_VALUE);
      }
    }

    @Override
    public void onReady() {
      answers.responses.ready();
    }
  }

  /** From the target to the caller. */
  private static final class Answers<Q, R> extends ClientCall.Listener<R> {
    private final ServerCall<Q, R> call;
    private final Buffers partial;
    private final long pausedBytes;
    final Pace requests;
    final Pace responses;
    volatile boolean ended;

    Answers(ServerCall<Q, R> call, ClientCall<Q, R> onward, Buffers partial, int windowBytes) {
      this.pausedBytes = 2L * windowBytes + FRAME_OBJECTS_BYTES; // The allocator rounds frames up.
      this.call = call;
      this.partial = partial;
      this.requests = new Pace(onward::isReady, () -> call.request(1));
      this.responses = new Pace(call::isReady, () -> onward.request(1));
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
          || responses.buffers.reserve(pausedBytes)) {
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
      // A refused request has closed the call already.
      if (open && !call.isCancelled() && MemoryQuotaTracer.currentRefusal() == null) {
        call.close(status, trailers);
      }
    }
  }

  /** Asks for the next message of one direction when its receiving end can take one. */
  private static final class Pace {
    /** Held until the receiving end is ready. */
    final Buffers buffers = new Buffers();

    private final BooleanSupplier receiverReady;
    private final Runnable askNext;
    private boolean owed;

    Pace(BooleanSupplier receiverReady, Runnable askNext) {
      this.receiverReady = receiverReady;
      this.askNext = askNext;
    }

    synchronized void sent() {
      // Owed before the question: an end that becomes ready in between calls ready() afterwards.
      owed = true;
      ready();
    }

    synchronized void ready() {
      if (owed && receiverReady.getAsBoolean()) {
        owed = false;
        buffers.release();
        askNext.run();
      }
    }
  }

  /** A reservation for the call that is current when it is made. Thread-safe. */
  private static final class Buffers {
    private final StalledStreams.@Nullable Call stream = MemoryQuotaTracer.currentStream();
    private final AtomicLong reserved = new AtomicLong();

    /** If this fails the call is reset, which cancels the onward call. */
    boolean reserve(long bytes) {
      if (stream != null && !stream.reserveProxiedOrReset(bytes)) {
        return false;
      }
      reserved.addAndGet(bytes);
      return true;
    }

    void release() {
      if (stream != null) {
        stream.releaseProxied(reserved.getAndSet(0));
      }
    }
  }

  /** Counts a response as it arrives: gRPC buffers all of it, whatever the window. */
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
