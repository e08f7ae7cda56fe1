package io.rutile.cdc.service;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.cdc.Connection;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.rpc.server.OpenStreams;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The gRPC side of CDC. A stream is written only as fast as its client reads; the rest waits in
 * {@link ChangeFeeds}, within its memory quota.
 */
public final class ChangeDataService extends ChangeDataGrpc.ChangeDataImplBase {
  private static final Metadata.Key<String> FEATURES =
      Metadata.Key.of("features", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<Metadata> HEADERS =
      Context.keyWithDefault("cdc-headers", new Metadata());

  /**
   * Marks a stream of the Java client's watches. This is a separate header because TiKV rejects
   * unknown features. The response echoes the header, which tells the client that it may send
   * {@code NotifyTxnStatus}.
   */
  private static final Metadata.Key<String> WATCH =
      Metadata.Key.of("rutile-watch", Metadata.ASCII_STRING_MARSHALLER);

  private static final String MULTIPLEXING = "stream-multiplexing";

  /**
   * The amount of unsent data at which writing pauses. It is below gRPC's default, because each
   * unsent message takes heap and a resolved ts message is tiny.
   */
  private static final int READY_THRESHOLD_BYTES = 2 << 10;

  private final ChangeFeeds feeds;
  private final Executor executor;
  private final OpenStreams streams;

  /** The {@code executor} writes to clients. */
  public ChangeDataService(ChangeFeeds feeds, Executor executor, OpenStreams streams) {
    this.feeds = feeds;
    this.executor = executor;
    this.streams = streams;
  }

  /** Returns the service with an interceptor that reads the request headers. */
  public BindableService withFeatures() {
    ServerInterceptor reader =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return Contexts.interceptCall(
                Context.current().withValue(HEADERS, headers),
                headers.containsKey(WATCH) ? withWatchHeader(call) : call,
                headers,
                next);
          }
        };
    return () -> ServerInterceptors.intercept(this, reader);
  }

  private static <Q, R> ServerCall<Q, R> withWatchHeader(ServerCall<Q, R> call) {
    return new SimpleForwardingServerCall<>(call) {
      @Override
      public void sendHeaders(Metadata headers) {
        headers.put(WATCH, "1");
        super.sendHeaders(headers);
      }
    };
  }

  @Override
  public StreamObserver<ChangeDataRequest> eventFeed(StreamObserver<ChangeDataEvent> call) {
    return new EventStream(Connection.Kind.SINGLE, call);
  }

  @Override
  public StreamObserver<ChangeDataRequest> eventFeedV2(StreamObserver<ChangeDataEvent> call) {
    Optional<String> unknown =
        Arrays.stream(Optional.ofNullable(HEADERS.get().get(FEATURES)).orElse("").split(","))
            .map(String::strip)
            .filter(feature -> !feature.isEmpty() && !feature.equals(MULTIPLEXING))
            .findFirst();
    if (unknown.isPresent()) {
      call.onError(
          Status.UNIMPLEMENTED
              .withDescription("unknown CDC feature " + unknown.get())
              .asRuntimeException());
      return new DiscardingObserver();
    }
    return new EventStream(
        HEADERS.get().containsKey(WATCH) ? Connection.Kind.WATCH : Connection.Kind.MULTIPLEXED,
        call);
  }

  /** Passes requests to a {@link Connection} and writes its events, on one thread at a time. */
  private final class EventStream implements StreamObserver<ChangeDataRequest> {
    private final ServerCallStreamObserver<ChangeDataEvent> call;
    private final AtomicBoolean writing = new AtomicBoolean();
    private final AtomicBoolean readsPaused = new AtomicBoolean(true);
    private final Connection connection;
    private final Runnable unregister;

    /** Guarded by this object, like every write to the call. */
    private boolean ended;

    EventStream(Connection.Kind kind, StreamObserver<ChangeDataEvent> responses) {
      this.call = (ServerCallStreamObserver<ChangeDataEvent>) responses;
      this.connection = feeds.connect(kind, this::write);
      call.setOnReadyThreshold(READY_THRESHOLD_BYTES);
      call.setOnReadyHandler(this::write);
      call.setOnCancelHandler(this::close);
      call.disableAutoRequest();
      readNextRequest();
      this.unregister = streams.add(this::shutDown);
    }

    @Override
    public void onNext(ChangeDataRequest request) {
      connection.request(request);
      readsPaused.set(true);
      readNextRequest();
    }

    @Override
    public void onError(Throwable error) {
      close();
    }

    /**
     * A half-close ends the stream, as in TiKV. TiCDC probes each connection with an empty stream.
     */
    @Override
    public void onCompleted() {
      unregister.run();
      end(call::onCompleted);
    }

    private void readNextRequest() {
      if (connection.canAcceptRequests() && readsPaused.compareAndSet(true, false)) {
        call.request(1);
      }
    }

    private void write() {
      if (call.isReady() && writing.compareAndSet(false, true)) {
        executor.execute(this::writeAll);
      }
    }

    private void writeAll() {
      while (writeNext()) {
        readNextRequest();
      }
      writing.set(false);
      // An event that arrived after the last poll did not start a writer, because this thread was
      // still writing.
      if (connection.hasNext()) {
        write();
      }
    }

    private synchronized boolean writeNext() {
      ChangeDataEvent message =
          !ended && call.isReady() && !call.isCancelled() ? connection.poll() : null;
      if (message != null) {
        call.onNext(message);
      }
      return message != null;
    }

    private void close() {
      connection.close();
      unregister.run();
    }

    private void shutDown() {
      Status status = Status.UNAVAILABLE.withDescription("store is shutting down");
      end(() -> call.onError(status.asRuntimeException()));
    }

    private void end(Runnable closeCall) {
      connection.close();
      synchronized (this) {
        if (!ended && !call.isCancelled()) {
          closeCall.run();
        }
        ended = true;
      }
    }
  }

  /** Discards the requests of a rejected call. */
  private static final class DiscardingObserver implements StreamObserver<ChangeDataRequest> {
    @Override
    public void onNext(ChangeDataRequest request) {}

    @Override
    public void onError(Throwable error) {}

    @Override
    public void onCompleted() {}
  }
}
