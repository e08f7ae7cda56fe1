package io.rutile.client.internal.watch;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.cdcpb.Header;
import io.rutile.proto.cdcpb.ResolvedTs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

/**
 * One {@code EventFeedV2} stream, which carries all of a client's subscriptions to a store. It is
 * read as fast as the watch thread can process events, however slow the consumers are. Owned by the
 * watch thread.
 */
final class StoreStream {
  private static final Metadata.Key<String> FEATURES =
      Metadata.Key.of("features", Metadata.ASCII_STRING_MARSHALLER);

  /**
   * The header that asks for low-latency resolved ts updates. Rutile echoes it; TiKV ignores it.
   */
  private static final Metadata.Key<String> WATCH =
      Metadata.Key.of("rutile-watch", Metadata.ASCII_STRING_MARSHALLER);

  /** TiKV enables the protocol features that this version of TiCDC supports. */
  private static final String PROTOCOL_VERSION = "7.5.0";

  private static final int PREFETCH_MESSAGES = 8;

  /** Receives the events of one subscription. */
  interface Receiver {
    void onRows(List<Row> rows);

    void onResolved(long timestamp);

    /** The store has ended the subscription. */
    void onError(Error error);

    void onStreamClosed(Status status);
  }

  private record Id(long requestId, long regionId) {}

  private final ClientCall<ChangeDataRequest, ChangeDataEvent> call;
  private final Header header;
  private final Executor thread;
  private final Map<Id, Receiver> receivers = new HashMap<>();
  private final Map<Long, Long> requestedTsByRequestId = new HashMap<>();
  private volatile boolean supportsResolvedTsRequests;
  private boolean closed;

  StoreStream(Channel channel, long clusterId, Executor thread) {
    this.call = channel.newCall(ChangeDataGrpc.getEventFeedV2Method(), CallOptions.DEFAULT);
    this.header =
        Header.newBuilder().setClusterId(clusterId).setTicdcVersion(PROTOCOL_VERSION).build();
    this.thread = thread;
    Metadata headers = new Metadata();
    headers.put(FEATURES, "stream-multiplexing");
    headers.put(WATCH, "1");
    call.start(new Events(), headers);
    call.request(PREFETCH_MESSAGES);
  }

  boolean isClosed() {
    return closed;
  }

  void register(ChangeDataRequest.Builder request, Receiver receiver) {
    receivers.put(new Id(request.getRequestId(), request.getRegionId()), receiver);
    send(request.setRegister(ChangeDataRequest.Register.getDefaultInstance()));
  }

  void deregister(long requestId, long regionId) {
    if (receivers.remove(new Id(requestId, regionId)) != null) {
      send(
          ChangeDataRequest.newBuilder()
              .setRequestId(requestId)
              .setRegionId(regionId)
              .setDeregister(ChangeDataRequest.Deregister.getDefaultInstance()));
    }
  }

  /**
   * Asks the store to advance the resolved ts. One message covers all regions of a request, so
   * sending is deferred until the current task ends.
   */
  void requestResolvedTs(long requestId, long timestamp) {
    if (!supportsResolvedTsRequests) {
      return; // TiKV would crash on NotifyTxnStatus.
    }
    if (requestedTsByRequestId.isEmpty()) {
      thread.execute(this::sendResolvedTsRequests);
    }
    requestedTsByRequestId.merge(requestId, timestamp, Math::max);
  }

  private void sendResolvedTsRequests() {
    requestedTsByRequestId.forEach((requestId, timestamp) -> {
      ChangeDataRequest.Builder request = ChangeDataRequest.newBuilder().setRequestId(requestId);
      request.getNotifyTxnStatusBuilder().addTxnStatusBuilder().setCommitTs(timestamp);
      send(request);
    });
    requestedTsByRequestId.clear();
  }

  private void send(ChangeDataRequest.Builder request) {
    if (!closed) {
      call.sendMessage(request.setHeader(header).build());
    }
  }

  void closeIfUnused() {
    if (!closed && receivers.isEmpty()) {
      closed = true;
      call.cancel("no more watches", null);
    }
  }

  private void dispatch(ChangeDataEvent message) {
    call.request(1);
    for (Event event : message.getEventsList()) {
      Id id = new Id(event.getRequestId(), event.getRegionId());
      Receiver receiver = receivers.get(id);
      if (receiver != null && event.hasError()) {
        receivers.remove(id);
        receiver.onError(event.getError());
      } else if (receiver != null && event.hasEntries()) {
        receiver.onRows(event.getEntries().getEntriesList());
      }
    }
    ResolvedTs resolved = message.getResolvedTs();
    for (long regionId : resolved.getRegionsList()) {
      Receiver receiver = receivers.get(new Id(resolved.getRequestId(), regionId));
      if (receiver != null) {
        receiver.onResolved(resolved.getTs());
      }
    }
  }

  private void onClosed(Status status) {
    closed = true;
    List<Receiver> affected = List.copyOf(receivers.values());
    receivers.clear();
    affected.forEach(receiver -> receiver.onStreamClosed(status));
  }

  /** Called on a transport thread. */
  private final class Events extends ClientCall.Listener<ChangeDataEvent> {
    @Override
    public void onHeaders(Metadata headers) {
      supportsResolvedTsRequests = headers.containsKey(WATCH);
    }

    @Override
    public void onMessage(ChangeDataEvent message) {
      thread.execute(() -> dispatch(message));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      thread.execute(() -> onClosed(status));
    }
  }
}
