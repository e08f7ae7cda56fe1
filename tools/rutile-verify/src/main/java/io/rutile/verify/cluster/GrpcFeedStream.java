package io.rutile.verify.cluster;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.rutile.cdc.Connection;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.verify.workload.CdcHeaders;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * A CDC stream to a real store. Its buffer is small, so a consumer that stops polling soon causes
 * backpressure.
 */
final class GrpcFeedStream extends ClientCall.Listener<ChangeDataEvent> implements FeedStream {
  private static final int BUFFERED_MESSAGES = 256;

  private static final Metadata.Key<String> WATCH =
      Metadata.Key.of("rutile-watch", Metadata.ASCII_STRING_MARSHALLER);

  private final ClientCall<ChangeDataRequest, ChangeDataEvent> call;
  private final long clusterId;
  private final Queue<ChangeDataEvent> messages = new ConcurrentLinkedQueue<>();
  private volatile boolean closed;
  private volatile boolean supportsWatches;

  private GrpcFeedStream(Channel store, long clusterId) {
    this.call = store.newCall(ChangeDataGrpc.getEventFeedV2Method(), CallOptions.DEFAULT);
    this.clusterId = clusterId;
  }

  static GrpcFeedStream open(Channel store, long clusterId, Connection.Kind kind) {
    GrpcFeedStream stream = new GrpcFeedStream(store, clusterId);
    Metadata headers = CdcHeaders.multiplexing();
    if (kind == Connection.Kind.WATCH) {
      headers.put(WATCH, "1");
    }
    stream.call.start(stream, headers);
    stream.call.request(BUFFERED_MESSAGES);
    return stream;
  }

  @Override
  public void onHeaders(Metadata headers) {
    supportsWatches = headers.containsKey(WATCH);
  }

  @Override
  public void onMessage(ChangeDataEvent message) {
    messages.add(message);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    closed = true;
  }

  @Override
  public void request(ChangeDataRequest request) {
    if (!closed && (supportsWatches || !request.hasNotifyTxnStatus())) {
      call.sendMessage(request.toBuilder().setHeader(CdcHeaders.of(clusterId)).build());
    }
  }

  @Override
  public @Nullable ChangeDataEvent poll() {
    ChangeDataEvent message = messages.poll();
    if (message != null) {
      call.request(1);
    }
    return message;
  }

  @Override
  public boolean isBroken() {
    return closed && messages.isEmpty();
  }

  @Override
  public void close() {
    closed = true;
    call.cancel("the client has closed the feed", null);
  }
}
