package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.cdc.Connection;
import io.rutile.client.internal.watch.Feeds;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Connects the Java client's watch logic to the stores' change feeds, in place of the client's gRPC
 * streams and region cache. Owned by the fiber that calls {@link #poll}, which stands in for the
 * watch thread.
 */
final class SimFeeds implements Feeds {
  private static final long PAUSE_NANOS = 200 * World.MILLI;

  /** Thrown when a store ends a watch permanently. */
  static final class WatchRejected extends RuntimeException {
    WatchRejected(String message) {
      super(message, null, false, false);
    }
  }

  private record Id(long requestId, long regionId) {}

  private record StoreStream(long storeId, FeedStream client, Map<Id, Listener> listeners) {}

  private record Timer(long dueNanos, Runnable task) {}

  private final TableCluster cluster;
  private final World world;
  private final Map<Long, StoreStream> streams = new TreeMap<>();
  private final Queue<Timer> timers = new ArrayDeque<>();

  SimFeeds(TableCluster cluster) {
    this.cluster = cluster;
    this.world = cluster.world();
  }

  @Override
  public CompletableFuture<Leader> locate(byte[] key) {
    RegionInfo region = world.locate(KeyCodec.encodeBound(key));
    return region != null && cluster.isReachable(region.leaderStoreId())
        ? CompletableFuture.completedFuture(new SimLeader(region))
        : pause(0).thenCompose(_ -> locate(key));
  }

  @Override
  public CompletableFuture<Long> safePoint() {
    return CompletableFuture.completedFuture(cluster.gc.safePoint());
  }

  @Override
  public CompletableFuture<Void> pause(int failures) {
    CompletableFuture<Void> due = new CompletableFuture<>();
    timers.add(new Timer(world.now() + PAUSE_NANOS, () -> due.complete(null)));
    return due;
  }

  /** Runs due timers, and delivers the events that the stores have sent. */
  void poll() {
    while (!timers.isEmpty() && timers.element().dueNanos() <= world.now()) {
      timers.remove().task().run();
    }
    for (StoreStream stream : List.copyOf(streams.values())) {
      if (stream.client().isBroken()) {
        streams.remove(stream.storeId());
        List.copyOf(stream.listeners().values()).forEach(SimFeeds::retry);
      } else {
        FeedStream client = stream.client();
        for (ChangeDataEvent message = client.poll(); message != null; message = client.poll()) {
          dispatch(stream.listeners(), message);
        }
      }
    }
  }

  private static void dispatch(Map<Id, Listener> listeners, ChangeDataEvent message) {
    for (Event event : message.getEventsList()) {
      Id id = new Id(event.getRequestId(), event.getRegionId());
      Listener listener = listeners.get(id);
      if (listener != null && event.hasError()) {
        listeners.remove(id);
        onError(listener, event.getError());
      } else if (listener != null) {
        listener.onRows(event.getEntries().getEntriesList());
      }
    }
    for (long regionId : message.getResolvedTs().getRegionsList()) {
      Listener listener = listeners.get(new Id(message.getResolvedTs().getRequestId(), regionId));
      if (listener != null) {
        listener.onResolved(message.getResolvedTs().getTs());
      }
    }
  }

  private static void onError(Listener listener, Error error) {
    if (error.hasCompatibility()) {
      WatchRejected rejection = new WatchRejected(error.getCompatibility().getRequiredVersion());
      listener.onEnded(() -> CompletableFuture.failedFuture(rejection));
    } else {
      retry(listener);
    }
  }

  private static void retry(Listener listener) {
    listener.onEnded(() -> CompletableFuture.completedFuture(null));
  }

  void close() {
    streams.values().forEach(stream -> stream.client().close());
  }

  private StoreStream connect(long storeId) {
    return new StoreStream(
        storeId, cluster.openFeed(storeId, Connection.Kind.WATCH), new LinkedHashMap<>());
  }

  private final class SimLeader implements Leader {
    private final RegionInfo region;

    SimLeader(RegionInfo region) {
      this.region = region;
    }

    @Override
    public long regionId() {
      return region.id();
    }

    @Override
    public long version() {
      return region.epoch().getVersion();
    }

    @Override
    public byte[] start() {
      return KeyCodec.decodeBound(region.startKey());
    }

    @Override
    public byte[] end() {
      return KeyCodec.decodeBound(region.endKey());
    }

    @Override
    public Feed subscribe(
        long requestId, byte[] start, byte[] end, long checkpointTs, Listener listener) {
      StoreStream stream = streams.computeIfAbsent(region.leaderStoreId(), SimFeeds.this::connect);
      Id id = new Id(requestId, region.id());
      stream.listeners().put(id, listener);
      SimFeed feed = new SimFeed(stream, id, KeyCodec.encode(start));
      feed.send(
          ChangeDataRequest.newBuilder()
              .setRegionEpoch(region.epoch())
              .setCheckpointTs(checkpointTs)
              .setStartKey(ByteString.copyFrom(KeyCodec.encode(start)))
              .setEndKey(ByteString.copyFrom(KeyCodec.encodeBound(end))));
      return feed;
    }
  }

  private final class SimFeed implements Feed {
    private final StoreStream stream;
    private final Id id;
    private final byte[] start;

    SimFeed(StoreStream stream, Id id, byte[] start) {
      this.stream = stream;
      this.id = id;
      this.start = start;
    }

    void send(ChangeDataRequest.Builder request) {
      stream
          .client()
          .request(request.setRequestId(id.requestId()).setRegionId(id.regionId()).build());
    }

    @Override
    public void requestResolvedTs(long timestamp) {
      ChangeDataRequest.Builder request = ChangeDataRequest.newBuilder();
      request.getNotifyTxnStatusBuilder().addTxnStatusBuilder().setCommitTs(timestamp);
      send(request);
    }

    /** Does nothing, because readers and GC resolve abandoned locks in this simulation. */
    @Override
    public CompletableFuture<?> resolveAbandonedLocks() {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public boolean hasLeaderChanged() {
      RegionInfo region = world.locate(start);
      return region != null
          && (region.id() != id.regionId() || region.leaderStoreId() != stream.storeId());
    }

    @Override
    public void cancel() {
      if (stream.listeners().remove(id) != null) {
        send(
            ChangeDataRequest.newBuilder()
                .setDeregister(ChangeDataRequest.Deregister.getDefaultInstance()));
      }
    }
  }
}
