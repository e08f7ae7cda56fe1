package io.rutile.server.service;

import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.rutile.base.clock.Clock;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.rpc.server.DirectStream;
import io.rutile.rpc.server.UnsentResponses;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The write side of one BatchCommands stream. It collects responses from any thread and writes them
 * in frames (gRPC messages) of up to {@value #MAX_FRAME_ITEMS} responses.
 *
 * <p>Responses are sent in order of completion, so a slow request delays no others. Batching needs
 * no timer: adding the first response schedules a flush, which also sends all the responses that
 * are added before it runs. Nothing is written while the transport is not ready; its ready callback
 * schedules the next flush.
 *
 * <p>A flush encodes the responses. Read pool threads that have served gets run the flush
 * themselves ({@link #addAll}). Other threads leave it to the connection's event loop ({@link
 * #add}), which has to wake up for the socket anyway.
 *
 * <p>Responses count as {@link UnsentResponses} from when they are added until the transport has
 * sent them, so that clients that do not read them cannot fill the heap.
 *
 * <p>Threads: any thread adds responses. A flush runs on one thread at a time, and owns {@code
 * feedbackDueNanos} and {@code unsentBytes}.
 */
final class BatchWriter {
  static final int MAX_FRAME_ITEMS = 128;

  /** A frame is closed early at this size, so that 128 large scans do not make one huge message. */
  private static final int MAX_FRAME_BYTES = 16 << 20;

  /** The heap overhead of a queued response, on top of its serialized size. */
  private static final int ITEM_OVERHEAD_BYTES = 192;

  /**
   * Responses that completed together, at most {@link #MAX_FRAME_ITEMS}.
   *
   * @param field the responses' field number in an item, or {@link BatchResponse#ITEMS}
   * @param health whether their frame must carry health feedback
   * @param bytes the responses' size in memory
   */
  private record ResponseGroup(
      long[] ids, int field, List<? extends MessageLite> responses, boolean health, long bytes) {
    ResponseGroup(long[] ids, int field, List<? extends MessageLite> responses, boolean health) {
      this(ids, field, responses, health, sizeOf(responses));
    }

    /** Messages cache their size, so encoding does not compute it again. */
    private static long sizeOf(List<? extends MessageLite> responses) {
      long bytes = 0;
      for (MessageLite response : responses) {
        bytes += ITEM_OVERHEAD_BYTES + response.getSerializedSize();
      }
      return bytes;
    }
  }

  private final ServerCallStreamObserver<BatchResponse> call;
  private final @Nullable DirectStream direct;
  private final Executor eventLoop;
  private final Clock clock;
  private final LongSupplier transportLoad;
  private final HealthReporter health;
  private final long feedbackIntervalNanos;
  private final RpcMetrics metrics;
  private final UnsentResponses memory;
  private final IntConsumer writeListener;

  private final Queue<ResponseGroup> pending = new ConcurrentLinkedQueue<>();
  private final AtomicInteger flushRequests = new AtomicInteger();
  private volatile @Nullable Status failure;
  private volatile boolean cancelled;
  private volatile boolean completeWhenDrained;
  private boolean ended;
  private long feedbackDueNanos;

  /** Bytes of the responses handed to the transport since it was last ready. */
  private long unsentBytes;

  /** {@code writeListener} receives the number of responses that each flush took from the queue. */
  BatchWriter(
      ServerCallStreamObserver<BatchResponse> call,
      @Nullable DirectStream direct,
      ServiceContext context,
      IntConsumer writeListener) {
    this.direct = direct;
    this.call = call;
    this.eventLoop = context.eventLoop().get();
    this.clock = context.clock();
    this.transportLoad = context.transportLoad();
    this.health = context.health();
    this.feedbackIntervalNanos = context.healthFeedbackInterval().toNanos();
    this.metrics = context.metrics();
    this.memory = UnsentResponses.ofCurrentCall(context.memory());
    this.writeListener = writeListener;
    this.feedbackDueNanos = clock.monotonicNanos();
    call.setOnReadyHandler(this::scheduleFlush);
    call.setOnCancelHandler(this::cancel);
  }

  boolean isOverShare() {
    return memory.isOverShare();
  }

  /**
   * Returns whether to stop reading requests. If it returns true, {@code writeListener} is
   * guaranteed to be called again.
   */
  boolean isBacklogged() {
    return !pending.isEmpty() && memory.isOverShare();
  }

  void add(long id, BatchCommandsResponse.Response response) {
    enqueue(new ResponseGroup(new long[] {id}, BatchResponse.ITEMS, List.of(response), false));
    scheduleFlush();
  }

  /** Like {@link #add}, and adds health feedback to the response's frame. */
  void addWithHealth(long id, BatchCommandsResponse.Response response) {
    enqueue(new ResponseGroup(new long[] {id}, BatchResponse.ITEMS, List.of(response), true));
    scheduleFlush();
  }

  /**
   * Adds one response for each ID, taking ownership of both collections.
   *
   * @param field the responses' field number in an item
   * @param flushInline whether to flush on the calling thread, unless a flush is already pending
   *     and will include them
   */
  void addAll(long[] ids, int field, List<? extends MessageLite> responses, boolean flushInline) {
    for (int from = 0; from < ids.length; from += MAX_FRAME_ITEMS) {
      int to = Math.min(from + MAX_FRAME_ITEMS, ids.length);
      enqueue(
          to - from == ids.length
              ? new ResponseGroup(ids, field, responses, false)
              : new ResponseGroup(
                  Arrays.copyOfRange(ids, from, to), field, responses.subList(from, to), false));
    }
    if (!flushInline) {
      scheduleFlush();
    } else if (flushRequests.getAndIncrement() == 0) {
      flush();
    }
  }

  private void enqueue(ResponseGroup group) {
    memory.charge(group.bytes);
    pending.add(group);
  }

  /** Ends the stream with {@code status}, and drops the responses that were not written. */
  void fail(Status status) {
    failure = status;
    scheduleFlush();
  }

  /** Ends the stream once every response added so far is written. */
  void complete() {
    completeWhenDrained = true;
    scheduleFlush();
  }

  private void cancel() {
    cancelled = true;
    scheduleFlush();
  }

  private void scheduleFlush() {
    if (flushRequests.getAndIncrement() == 0) {
      eventLoop.execute(this::flush);
    }
  }

  private void flush() {
    int seen;
    do {
      seen = flushRequests.get();
      int count = writeWhileReady();
      if (count > 0) {
        writeListener.accept(count);
      }
    } while (flushRequests.addAndGet(-seen) != 0);
  }

  /** Writes responses while the transport is ready, and returns how many left the queue. */
  private int writeWhileReady() {
    if (cancelled || ended) {
      return dropPending();
    }
    Status status = failure;
    if (status != null) {
      ended = true;
      call.onError(status.asRuntimeException());
      return dropPending();
    }
    int count = 0;
    while (call.isReady()) {
      releaseSent();
      if (pending.isEmpty()) {
        break;
      }
      count += writeFrame();
    }
    if (completeWhenDrained && pending.isEmpty()) {
      ended = true;
      call.onCompleted();
      releaseSent();
    }
    return count;
  }

  private void releaseSent() {
    if (unsentBytes > 0) {
      memory.release(unsentBytes);
      unsentBytes = 0;
    }
  }

  private int writeFrame() {
    BatchResponse.Builder frame = new BatchResponse.Builder();
    BatchCommandsResponse.Builder envelope = frame.envelope();
    boolean feedback = false;
    int count = 0;
    for (ResponseGroup next = pending.peek();
        next != null
            && frame.itemBytes() < MAX_FRAME_BYTES
            && count + next.ids.length <= MAX_FRAME_ITEMS;
        next = pending.peek()) {
      pending.remove();
      unsentBytes += next.bytes;
      frame.add(next.ids, next.field, next.responses);
      feedback |= next.health;
      count += next.ids.length;
    }
    long now = clock.monotonicNanos();
    if (feedback || now - feedbackDueNanos >= 0) {
      feedbackDueNanos = now + feedbackIntervalNanos;
      envelope.setHealthFeedback(health.next());
    }
    envelope
        .setTransportLayerLoad(transportLoad.getAsLong())
        .setTikvSendTimeNs(TimeUnit.MILLISECONDS.toNanos(clock.wallMillis()));
    metrics.recordResponseBatch(count);
    BatchResponse response = frame.build();
    if (direct == null || !direct.trySend(response.size(), response::toByteArray)) {
      call.onNext(response);
    }
    return count;
  }

  private int dropPending() {
    int count = 0;
    for (ResponseGroup next = pending.poll(); next != null; next = pending.poll()) {
      unsentBytes += next.bytes;
      count += next.ids.length;
    }
    releaseSent();
    return count;
  }
}
