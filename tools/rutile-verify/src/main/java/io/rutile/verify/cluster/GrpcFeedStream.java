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
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** A CDC stream to a real store. A consumer that stops polling soon exerts backpressure. */
final class GrpcFeedStream extends ClientCall.Listener<ChangeDataEvent> implements FeedStream {
  private static final int BUFFERED_MESSAGES = 256;

  /** TiKV enables features by the client's version. */
  private static final String TICDC_VERSION = "8.5.0";

  private final ClientCall<ChangeDataRequest, ChangeDataEvent> call;
  private final long clusterId;
  private final Queue<ChangeDataEvent> messages = new ConcurrentLinkedQueue<>();
  private volatile boolean ended;
  private volatile boolean supportsWatches;

  private GrpcFeedStream(Channel store, long clusterId) {
    this.call = store.newCall(ChangeDataGrpc.getEventFeedV2Method(), CallOptions.DEFAULT);
    this.clusterId = clusterId;
  }

  static GrpcFeedStream open(Channel store, long clusterId, Connection.Kind kind) {
    GrpcFeedStream stream = new GrpcFeedStream(store, clusterId);
    Metadata headers = new Metadata();
    headers.put(header("features"), "stream-multiplexing");
    if (kind == Connection.Kind.WATCH) {
      headers.put(header("rutile-watch"), "1");
    }
    stream.call.start(stream, headers);
    stream.call.request(BUFFERED_MESSAGES);
    return stream;
  }

  private static Metadata.Key<String> header(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  @Override
  public void onHeaders(Metadata headers) {
    supportsWatches = headers.containsKey(header("rutile-watch"));
  }

  @Override
  public void onMessage(ChangeDataEvent message) {
    messages.add(message);
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    ended = true;
  }

  @Override
  public void request(ChangeDataRequest request) {
    if (!ended && (supportsWatches || !request.hasNotifyTxnStatus())) {
      ChangeDataRequest.Builder complete = request.toBuilder();
      complete.getHeaderBuilder().setClusterId(clusterId).setTicdcVersion(TICDC_VERSION);
      call.sendMessage(complete.build());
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
    return ended && messages.isEmpty();
  }

  @Override
  public void close() {
    ended = true;
    call.cancel("the client has closed the feed", null);
  }
}
