package io.rutile.verify.workload;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.rutile.base.bytes.Bytes;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.PdException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.verify.check.FeedMatcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A CDC client that subscribes to all transactional keys, as TiCDC does, and resubscribes after
 * region errors. It records each violation of the rules in {@link FeedMatcher}.
 *
 * <p>gRPC threads deliver events, and a background thread subscribes to uncovered ranges. This
 * object's monitor guards all state.
 */
public final class ClusterFollower implements AutoCloseable {
  private static final long PAUSE_MILLIS = 100;

  /** A subscribed key range, which was within one region at the time of the request. */
  private final class Span {
    final byte[] start;
    final byte[] end;
    final FeedMatcher matcher;

    Span(byte[] start, byte[] end, long resolved) {
      this.start = start;
      this.end = end;
      this.matcher = new FeedMatcher(resolved, ClusterFollower.this::onCommitted, violations::add);
      if (hasTikvStores) {
        matcher.tolerateTikv();
      }
    }
  }

  /** A stream to one store, and its subscriptions. */
  private final class Feed implements StreamObserver<ChangeDataEvent> {
    final Map<Long, Span> spans = new HashMap<>();
    private @Nullable StreamObserver<ChangeDataRequest> requests;

    /**
     * Whether the stream has ended. If the store is down, it may fail before it is added to {@code
     * feeds}.
     */
    private boolean closed;

    @Override
    public void onNext(ChangeDataEvent message) {
      synchronized (ClusterFollower.this) {
        for (Event event : message.getEventsList()) {
          take(this, event);
        }
        if (message.hasResolvedTs()) {
          Span span = spans.get(message.getResolvedTs().getRequestId());
          if (span != null) {
            span.matcher.onResolved(message.getResolvedTs().getTs());
          }
        }
      }
    }

    @Override
    public void onError(Throwable failure) {
      synchronized (ClusterFollower.this) {
        closed = true;
        feeds.values().remove(this);
        uncovered.addAll(spans.values());
        spans.clear();
      }
    }

    @Override
    public void onCompleted() {
      onError(new IllegalStateException("the store has ended the feed"));
    }
  }

  private final PdClient pd;
  private final boolean hasTikvStores;
  private final Function<String, Channel> channels;
  private final Map<Long, Feed> feeds = new HashMap<>();
  private final List<Span> uncovered = new ArrayList<>();
  private final TreeMap<Long, Map<ByteString, Row>> commits = new TreeMap<>();
  private final List<String> violations = new ArrayList<>();
  private final Thread subscriber;
  private long nextRequest = 1;
  private long lastTakenTs;

  /** Starts following from the first change. */
  public ClusterFollower(PdClient pd, ChannelPool channels) {
    this(pd, channels::channel, false);
  }

  /**
   * Starts following, with a custom channel for each advertised address.
   *
   * @param hasTikvStores whether some stores may be TiKV's
   */
  public ClusterFollower(PdClient pd, Function<String, Channel> channels, boolean hasTikvStores) {
    this.hasTikvStores = hasTikvStores;
    this.pd = pd;
    this.channels = channels;
    uncovered.add(new Span(Bytes.EMPTY, Bytes.EMPTY, 0));
    subscriber = Thread.ofPlatform().daemon().name("follower").start(this::subscribeLoop);
  }

  private void subscribeLoop() {
    try {
      while (true) {
        List<Span> open;
        synchronized (this) {
          open = List.copyOf(uncovered);
        }
        open.forEach(this::follow);
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void follow(Span span) {
    List<RegionInfo> regions;
    Map<Long, String> addresses = new HashMap<>();
    try {
      regions = PdClient.await(pd.scanRegions(span.start, span.end, 0));
      PdClient.await(pd.getAllStores(true))
          .forEach(store -> addresses.put(store.getId(), store.getAddress()));
    } catch (PdException e) {
      return; // Retried in the next iteration.
    }
    synchronized (this) {
      byte[] from = span.start;
      uncovered.remove(span);
      for (RegionInfo region : regions) {
        byte[] start = region.region().getStartKey().toByteArray();
        byte[] end = region.region().getEndKey().toByteArray();
        Peer leader = region.leader();
        if (leader == null || Bytes.compare(start, from) > 0) {
          break;
        }
        byte[] to = Bytes.smallerEnd(end, span.end);
        String address = addresses.get(leader.getStoreId());
        if (address == null) {
          break;
        }
        register(
            region.region(),
            leader.getStoreId(),
            address,
            new Span(from, to, span.matcher.resolvedTs()));
        from = to;
        if (to.length == 0 || (span.end.length > 0 && Bytes.compare(to, span.end) >= 0)) {
          return;
        }
      }
      uncovered.add(new Span(from, span.end, span.matcher.resolvedTs()));
    }
  }

  private void register(Region region, long storeId, String address, Span span) {
    Feed feed =
        feeds.computeIfAbsent(
            storeId,
            store -> {
              Feed opened = new Feed();
              opened.requests =
                  ChangeDataGrpc.newStub(channels.apply(address))
                      .withInterceptors(
                          MetadataUtils.newAttachHeadersInterceptor(CdcHeaders.multiplexing()))
                      .eventFeedV2(opened);
              return opened;
            });
    if (feed.closed) {
      feeds.remove(storeId);
      uncovered.add(span);
      return;
    }
    long request = nextRequest++;
    feed.spans.put(request, span);
    Objects.requireNonNull(feed.requests)
        .onNext(
            ChangeDataRequest.newBuilder()
                .setHeader(CdcHeaders.of(pd.clusterId()))
                .setRequestId(request)
                .setRegionId(region.getId())
                .setRegionEpoch(region.getRegionEpoch())
                .setCheckpointTs(span.matcher.resolvedTs())
                .setStartKey(ByteString.copyFrom(span.start))
                .setEndKey(ByteString.copyFrom(span.end))
                .build());
  }

  private void check(boolean condition, String violation) {
    if (!condition) {
      violations.add(violation);
    }
  }

  private void take(Feed feed, Event event) {
    Span span = feed.spans.get(event.getRequestId());
    if (span == null) {
      check(hasTikvStores, "event after an error");
      return;
    }
    if (event.hasError()) {
      feed.spans.remove(event.getRequestId());
      uncovered.add(span);
      return;
    }
    event.getEntries().getEntriesList().forEach(span.matcher::onRow);
  }

  private void onCommitted(Row row) {
    commits.computeIfAbsent(row.getCommitTs(), timestamp -> new HashMap<>()).put(row.getKey(), row);
  }

  /** The minimum resolved ts over all ranges. */
  public synchronized long resolved() {
    long minimum = Long.MAX_VALUE;
    for (Span span : uncovered) {
      minimum = Math.min(minimum, span.matcher.resolvedTs());
    }
    for (Feed feed : feeds.values()) {
      for (Span span : feed.spans.values()) {
        minimum = Math.min(minimum, span.matcher.resolvedTs());
      }
    }
    return minimum;
  }

  /**
   * Removes the changes up to {@code timestamp}, and returns the latest one of each key.
   *
   * @param timestamp the upper bound; must not exceed {@link #resolved()}
   */
  public synchronized Map<ByteString, Row> take(long timestamp) {
    Map<ByteString, Row> changes = new HashMap<>();
    Iterator<Map<ByteString, Row>> ready = commits.headMap(timestamp, true).values().iterator();
    while (ready.hasNext()) {
      changes.putAll(ready.next());
      ready.remove();
    }
    check(timestamp >= lastTakenTs, "timestamp regressed");
    lastTakenTs = timestamp;
    return changes;
  }

  /** The protocol violations so far. */
  public synchronized List<String> violations() {
    return List.copyOf(violations);
  }

  @Override
  public void close() {
    subscriber.interrupt();
  }
}
