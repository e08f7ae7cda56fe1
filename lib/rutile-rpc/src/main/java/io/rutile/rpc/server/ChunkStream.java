package io.rutile.rpc.server;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import io.rutile.base.memory.MemoryQuota;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Passes the chunks of a client stream, such as an SST import, in order to a consumer that may
 * block. Only small chunks are read ahead. Memory for each chunk is reserved from the quota before
 * the chunk is decoded. The stream fails with {@code RESOURCE_EXHAUSTED}, which clients retry, if a
 * chunk does not fit or the {@link StreamLimit} does not admit the stream. Called on the
 * transport's thread.
 *
 * @param <Q> the chunk type
 * @param <R> the response type
 */
public final class ChunkStream<Q extends Message, R> implements StreamObserver<byte[]> {
  private static final int WINDOW_CHUNKS = 4;
  private static final int WINDOW_BYTES = 1 << 20;
  private static final int MAX_UNCHARGED_RETAINED_BYTES = 512 << 10;

  /** Consumes the chunks of one stream. */
  public interface Sink<Q, R> extends AutoCloseable {
    void consume(Q chunk);

    /**
     * Returns the size that the sink's native buffers will have after this chunk. They are kept
     * until the stream ends.
     */
    default long retainedBytes(Q chunk) {
      return 0;
    }

    /**
     * Whether a stream with only one small chunk is cheap enough to skip the {@link StreamLimit}.
     */
    default boolean isSingleChunkExempt() {
      return false;
    }

    /** Called after the last chunk. */
    R finish();

    /** Always called last, exactly once. */
    @Override
    void close();
  }

  private final PrototypeMarshaller<Q> marshaller;
  private final Sink<Q, R> sink;
  private final ServerCallStreamObserver<R> call;
  private final Executor executor;
  private final MemoryQuota memory;
  private final StreamLimit streams;
  private final StreamLimit.EvictableStream evictable = this::evictIfIdle;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final AtomicBoolean admitted = new AtomicBoolean();
  private CompletableFuture<Void> work = CompletableFuture.completedFuture(null);
  private boolean receivedChunk;
  private volatile long retainedBytes;

  // Guarded by the monitor.
  private int queued;
  private long queuedBytes;
  private boolean requested;
  private boolean failed;
  private boolean finishing;
  private long lastActiveNanos;

  /**
   * Serves a client-streaming method with a new sink for each call.
   *
   * @param executor runs the blocking work
   */
  public static <Q extends Message, R> ServerMethodDefinition<byte[], R> serve(
      MethodDescriptor<Q, R> method,
      Supplier<Sink<Q, R>> sinks,
      Executor executor,
      MemoryQuota memory,
      StreamLimit streams) {
    PrototypeMarshaller<Q> marshaller = (PrototypeMarshaller<Q>) method.getRequestMarshaller();
    return ServerMethodDefinition.create(
        method.toBuilder(new RawBytesMarshaller(), method.getResponseMarshaller())
            .setSchemaDescriptor(method.getSchemaDescriptor())
            .build(),
        ServerCalls.asyncClientStreamingCall(call ->
            new ChunkStream<>(marshaller, sinks.get(), call, executor, memory, streams).open()));
  }

  private static final class RawBytesMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] message) {
      return new ByteArrayInputStream(message);
    }

    @Override
    public byte[] parse(InputStream message) {
      try {
        return DecodeLimit.SHARED.read(message, encoded -> encoded);
      } catch (IOException e) {
        throw Status.INTERNAL
            .withDescription("failed to read a chunk")
            .withCause(e)
            .asRuntimeException();
      }
    }
  }

  private ChunkStream(
      PrototypeMarshaller<Q> marshaller,
      Sink<Q, R> sink,
      StreamObserver<R> call,
      Executor executor,
      MemoryQuota memory,
      StreamLimit streams) {
    this.marshaller = marshaller;
    this.sink = sink;
    this.call = (ServerCallStreamObserver<R>) call;
    this.executor = executor;
    this.memory = memory;
    this.streams = streams;
    this.lastActiveNanos = streams.nowNanos();
  }

  private ChunkStream<Q, R> open() {
    call.disableAutoRequest();
    // gRPC runs exactly one of these two handlers, however the call ends.
    call.setOnCancelHandler(this::onCallEnded);
    call.setOnCloseHandler(this::onCallEnded);
    if (sink.isSingleChunkExempt() || admit()) {
      onQueueChanged(0, 0);
    }
    return this;
  }

  /** Acquires a stream slot. Returns false if the stream is rejected. */
  private boolean admit() {
    if (admitted.get()) {
      return true;
    }
    if (!streams.tryAcquire(evictable)) {
      // Fail immediately, without waiting for the queued chunk, because the client is filling the
      // flow-control window.
      reportFailure(streams.limitExceededStatus().asRuntimeException());
      return false;
    }
    admitted.set(true);
    if (closed.get()) {
      releaseAdmission();
    }
    return true;
  }

  /**
   * Fails the stream if it has been idle for at least {@code idleNanos}. The close handler then
   * closes the sink.
   */
  private synchronized void evictIfIdle(long idleNanos) {
    if (queued == 0 && !finishing && streams.nowNanos() - lastActiveNanos >= idleNanos) {
      reportFailure(
          Status.UNAVAILABLE
              .withDescription("the import stream was idle while others waited; retry")
              .asRuntimeException());
      releaseAdmission();
    }
  }

  /** Resets the idle timer. Returns false if the stream has already failed. */
  private synchronized boolean markActive(boolean last) {
    lastActiveNanos = streams.nowNanos();
    finishing = last;
    return !failed;
  }

  @Override
  public void onNext(byte[] encoded) {
    int length = encoded.length;
    if (!markActive(false) || ((receivedChunk || length >= WINDOW_BYTES) && !admit())) {
      return;
    }
    receivedChunk = true;
    // Reserve the encoded size first: while a large message is being measured, other event loops
    // may inflate more messages.
    long reservedBytes = memory.messageBytes(length, 0);
    if (memory.tryAcquire(reservedBytes)) {
      enqueue(encoded, reservedBytes);
    } else {
      failAfterQueued(Status.RESOURCE_EXHAUSTED.withDescription(memory.quotaExceededMessage()));
    }
    Async.whenComplete(
        work,
        (done, failure) -> {
          if (failure != null) {
            fail(failure);
          }
        });
  }

  /**
   * Raises the reservation to the chunk's decoded size, and queues the chunk. If the chunk does not
   * fit, releases the bytes already reserved and fails the stream.
   */
  private void enqueue(byte[] encoded, long reservedBytes) {
    int length = encoded.length;
    long decoded = DecodedSize.of(prototype().getDescriptorForType(), encoded, 0, length);
    long bytes = Math.max(reservedBytes, memory.messageBytes(length, decoded));
    boolean tooLarge = decoded > memory.messageLimitBytes();
    if (tooLarge || !memory.tryAcquire(bytes - reservedBytes)) {
      memory.release(reservedBytes);
      failAfterQueued(
          tooLarge
              ? Status.INVALID_ARGUMENT.withDescription(memory.tooLargeMessage(decoded))
              : Status.RESOURCE_EXHAUSTED.withDescription(memory.quotaExceededMessage()));
      return;
    }
    onQueueChanged(1, length);
    work =
        work.thenRunAsync(() -> consume(decode(encoded)), executor)
            .whenComplete((done, failure) -> memory.release(bytes))
            .thenRun(() -> onQueueChanged(-1, -length));
  }

  private void consume(Q chunk) {
    long bytes = sink.retainedBytes(chunk);
    if (bytes > Math.max(retainedBytes, MAX_UNCHARGED_RETAINED_BYTES)) {
      if (!streams.tryRetain(retainedBytes, bytes - retainedBytes)) {
        throw Status.RESOURCE_EXHAUSTED
            .withDescription(
                "too many import streams with large values (memory-usage-limit);"
                    + " retry later or lower the import concurrency")
            .asRuntimeException();
      }
      retainedBytes = bytes;
    }
    sink.consume(chunk);
  }

  /** Fails the stream once the chunks already queued have been consumed. */
  private void failAfterQueued(Status status) {
    work =
        work.thenComposeAsync(
            _ -> CompletableFuture.failedFuture(status.asRuntimeException()), executor);
  }

  private Message prototype() {
    return Objects.requireNonNull(marshaller.getMessagePrototype());
  }

  private Q decode(byte[] encoded) {
    try {
      return marshaller.getMessageClass().cast(prototype().getParserForType().parseFrom(encoded));
    } catch (InvalidProtocolBufferException e) {
      throw Status.INVALID_ARGUMENT
          .withDescription("malformed chunk: " + e.getMessage())
          .asRuntimeException();
    }
  }

  /** Requests another chunk if there is room and no request is outstanding. */
  private void onQueueChanged(int chunks, long bytes) {
    synchronized (this) {
      lastActiveNanos = streams.nowNanos();
      queued += chunks;
      queuedBytes += bytes;
      requested &= chunks <= 0;
      if (requested || queued >= WINDOW_CHUNKS || queuedBytes >= WINDOW_BYTES) {
        return;
      }
      requested = true;
    }
    call.request(1);
  }

  /** Closes the sink and fails the stream. Called only while no chunk is being consumed. */
  private synchronized void fail(Throwable failure) {
    try {
      close();
    } finally {
      reportFailure(failure);
    }
  }

  private synchronized void reportFailure(Throwable failure) {
    if (!failed) {
      failed = true;
      call.onError(toStatus(failure));
    }
  }

  private void close() {
    if (closed.compareAndSet(false, true)) {
      try {
        sink.close();
      } finally {
        releaseAdmission();
      }
    }
  }

  private void releaseAdmission() {
    if (admitted.getAndSet(false)) {
      streams.release(evictable, retainedBytes);
    }
  }

  private void onCallEnded() {
    if (!closed.get()) {
      Async.whenCompleteAsync(work, (done, failure) -> close(), executor);
    }
  }

  @Override
  public void onError(Throwable cancelled) {
    // The cancel handler cleans up.
  }

  @Override
  public void onCompleted() {
    if (!markActive(true)) {
      return;
    }
    work =
        work.thenRunAsync(
            () -> {
              R response = sink.finish();
              close();
              call.onNext(response);
              call.onCompleted();
            },
            executor);
    Async.whenComplete(
        work,
        (done, failure) -> {
          if (failure != null) {
            fail(failure);
          }
        });
  }

  /**
   * Maps a failure to a gRPC status. The default is UNKNOWN, as in TiKV: clients inspect the
   * message and retry.
   */
  public static StatusRuntimeException toStatus(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause instanceof StatusRuntimeException statusException
        ? statusException
        : Status.UNKNOWN.withDescription(cause.getMessage()).withCause(cause).asRuntimeException();
  }
}
