package io.rutile.cdc.service;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.rpc.server.OpenStreams;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Change feeds, as TiCDC follows them. A stream goes no faster than its client reads; what waits is
 * held to the quota of {@link ChangeFeeds}.
 */
public final class ChangeDataService extends ChangeDataGrpc.ChangeDataImplBase {
  private static final Metadata.Key<String> FEATURES =
      Metadata.Key.of("features", Metadata.ASCII_STRING_MARSHALLER);
  private static final Context.Key<String> ASKED = Context.key("features");
  private static final String MULTIPLEXING = "stream-multiplexing";

  private final ChangeFeeds feeds;
  private final Executor executor;
  private final OpenStreams streams;

  /**
   * @param executor writes to clients
   */
  public ChangeDataService(ChangeFeeds feeds, Executor executor, OpenStreams streams) {
    this.feeds = feeds;
    this.executor = executor;
    this.streams = streams;
  }

  /** The service with a look at what clients ask for in their headers. */
  public BindableService withFeatures() {
    ServerInterceptor reader =
        new ServerInterceptor() {
          @Override
          public <Q, R> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            String features = Optional.ofNullable(headers.get(FEATURES)).orElse("");
            return Contexts.interceptCall(
                Context.current().withValue(ASKED, features), call, headers, next);
          }
        };
    return () -> ServerInterceptors.intercept(this, reader);
  }

  @Override
  public StreamObserver<ChangeDataRequest> eventFeed(StreamObserver<ChangeDataEvent> call) {
    return open(false, call);
  }

  @Override
  public StreamObserver<ChangeDataRequest> eventFeedV2(StreamObserver<ChangeDataEvent> call) {
    Optional<String> unknown =
        Arrays.stream(Optional.ofNullable(ASKED.get()).orElse("").split(","))
            .map(String::strip)
            .filter(feature -> !feature.isEmpty() && !feature.equals(MULTIPLEXING))
            .findFirst();
    if (unknown.isPresent()) {
      call.onError(
          Status.UNIMPLEMENTED
              .withDescription("feature " + unknown.get() + " is not known")
              .asRuntimeException());
      return new Requests(null);
    }
    return open(true, call);
  }

  private Requests open(boolean multiplexed, StreamObserver<ChangeDataEvent> call) {
    return new Requests(new Feed(multiplexed, (ServerCallStreamObserver<ChangeDataEvent>) call));
  }

  /** Writes what is there while the client reads. One thread at a time does so. */
  private final class Feed {
    private final ServerCallStreamObserver<ChangeDataEvent> call;
    private final AtomicBoolean writing = new AtomicBoolean();
    private final ChangeFeeds.Client client;
    private final Runnable ended;

    Feed(boolean multiplexed, ServerCallStreamObserver<ChangeDataEvent> call) {
      this.call = call;
      this.client = feeds.connect(multiplexed, this::write);
      this.ended = streams.add(this::end);
      call.setOnReadyHandler(this::write);
      call.setOnCancelHandler(this::close);
    }

    private void write() {
      if (call.isReady() && writing.compareAndSet(false, true)) {
        executor.execute(this::writeAll);
      }
    }

    private void writeAll() {
      boolean more = true;
      while (more && call.isReady() && !call.isCancelled()) {
        ChangeDataEvent message = client.outbox().poll();
        if (message != null) {
          call.onNext(message);
        }
        more = message != null;
      }
      writing.set(false);
      // What came between the last look and this moment found somebody writing.
      if (client.outbox().hasNext()) {
        write();
      }
    }

    private void close() {
      client.close();
      ended.run();
    }

    private void end() {
      client.close();
      if (!call.isCancelled()) {
        call.onError(Status.UNAVAILABLE.withDescription("the store stops").asRuntimeException());
      }
    }
  }

  /**
   * @param feed null when the call was refused
   */
  private record Requests(@Nullable Feed feed) implements StreamObserver<ChangeDataRequest> {
    @Override
    public void onNext(ChangeDataRequest request) {
      if (feed != null) {
        feed.client.request(request);
      }
    }

    @Override
    public void onError(Throwable cancelled) {
      if (feed != null) {
        feed.close();
      }
    }

    /** The client asks for nothing more, and still listens. */
    @Override
    public void onCompleted() {}
  }
}
