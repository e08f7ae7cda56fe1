package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.cdc.Connection;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.kvrpcpb.ExtraOp;
import io.rutile.verify.check.FeedMatcher;
import io.rutile.verify.cluster.CommitHistory.Origin;
import io.rutile.verify.cluster.CommitHistory.Version;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Follows all keys as TiCDC does: one stream for each store, one subscription for each region, a
 * new subscription from the last resolved ts after any error, and a hold on GC at its checkpoint.
 * The first store serves it as a watch, with a resolved ts on demand, until an ingest ends that.
 * Now and then it stops reading or drops a stream. {@link FeedMatcher} judges the protocol, {@link
 * #verify} the content.
 */
final class FeedConsumer {
  private static final long POLL_NANOS_MAX = 400 * SimWorld.MILLI;
  private static final long STALL_NANOS_MAX = 30 * SimWorld.SECOND;
  private static final int STALLS_ONE_IN = 150;
  private static final int DISCONNECTS_ONE_IN = 300;

  /** Encoded keys whose changes are known up to a timestamp. */
  private record Span(byte[] start, byte[] end, long resolvedTs) {}

  private record Subscription(byte[] start, byte[] end, FeedMatcher matcher) {
    Span span() {
      return new Span(start, end, matcher.resolvedTs());
    }
  }

  /**
   * @param subscriptions by request id
   */
  private record FeedStream(
      MovementStore store,
      Connection.Kind kind,
      Connection client,
      Map<Long, Subscription> subscriptions) {}

  private final MovementCluster cluster;
  private final SimWorld world;
  private final SplittableRandom random;
  private final long startTs;
  private final Map<Integer, FeedStream> streams = new TreeMap<>();
  private final List<Span> unsubscribed = new ArrayList<>();
  private final Set<Row> received = new LinkedHashSet<>();
  private long heldTs;
  private long nextRequestId = 1;
  private boolean watching = true;
  private boolean closed;

  FeedConsumer(MovementCluster cluster, SplittableRandom random) {
    this.cluster = cluster;
    this.world = cluster.world;
    this.random = random;
    this.startTs = world.placement.timestamp();
    this.heldTs = startTs;
  }

  /**
   * @param troubleUntilNanos from then on it reads promptly
   */
  void start(long troubleUntilNanos) {
    cluster.garbage.begin(heldTs);
    unsubscribed.add(new Span(Bytes.EMPTY, Bytes.EMPTY, startTs));
    world.startDaemon(
        "feed-consumer",
        self -> {
          while (!closed) {
            boolean trouble = world.now() < troubleUntilNanos;
            for (int index : List.copyOf(streams.keySet())) {
              poll(index, trouble && random.nextInt(DISCONNECTS_ONE_IN) == 0);
            }
            List<Span> open = List.copyOf(unsubscribed);
            unsubscribed.clear();
            open.forEach(this::subscribe);
            holdGc();
            boolean stall = trouble && random.nextInt(STALLS_ONE_IN) == 0;
            self.sleep(random.nextLong(stall ? STALL_NANOS_MAX : POLL_NANOS_MAX));
          }
        });
  }

  private void holdGc() {
    cluster.garbage.end(heldTs);
    heldTs = resolvedTs();
    cluster.garbage.begin(heldTs);
  }

  private boolean reachable(int index) {
    return world.cluster.isUp(index) && !world.cluster.isPaused(index);
  }

  /** Subscribes to the regions of a span from its start; what is left is tried again later. */
  private void subscribe(Span span) {
    RegionInfo region = world.placement.locate(span.start());
    if (region == null || !reachable(world.cluster.indexOf(region.leaderStoreId()))) {
      unsubscribed.add(span);
      return;
    }
    byte[] end = Bytes.smallerEnd(region.endKey(), span.end());
    FeedStream stream =
        streams.computeIfAbsent(world.cluster.indexOf(region.leaderStoreId()), this::connect);
    long requestId = nextRequestId++;
    FeedMatcher matcher = new FeedMatcher(span.resolvedTs(), received::add, FeedConsumer::fail);
    stream.subscriptions().put(requestId, new Subscription(span.start(), end, matcher));
    stream
        .client()
        .request(
            ChangeDataRequest.newBuilder()
                .setRequestId(requestId)
                .setRegionId(region.id())
                .setRegionEpoch(region.epoch())
                .setCheckpointTs(span.resolvedTs())
                .setStartKey(ByteString.copyFrom(span.start()))
                .setEndKey(ByteString.copyFrom(end))
                .setExtraOp(ExtraOp.ReadOldValue)
                .build());
    if (!Arrays.equals(end, span.end())) {
      subscribe(new Span(end, span.end(), span.resolvedTs()));
    }
  }

  private FeedStream connect(int index) {
    MovementStore store = cluster.store(index);
    Connection.Kind kind =
        index == 0 && watching ? Connection.Kind.WATCH : Connection.Kind.MULTIPLEXED;
    return new FeedStream(store, kind, store.feeds.connect(kind, () -> {}), new TreeMap<>());
  }

  private void poll(int index, boolean drop) {
    FeedStream stream = Objects.requireNonNull(streams.get(index));
    boolean alive = world.cluster.isUp(index) && cluster.store(index) == stream.store();
    if (!alive || drop || (stream.kind() == Connection.Kind.WATCH && !watching)) {
      if (alive) {
        stream.client().close();
      }
      streams.remove(index);
      stream.subscriptions().values().forEach(lost -> unsubscribed.add(lost.span()));
      world.probes.hit("feed stream lost");
    } else if (reachable(index)) {
      Connection client = stream.client();
      for (ChangeDataEvent message = client.poll(); message != null; message = client.poll()) {
        onMessage(stream, message);
      }
    }
  }

  private void onMessage(FeedStream stream, ChangeDataEvent message) {
    for (Event event : message.getEventsList()) {
      Subscription subscription = subscription(stream, event.getRequestId());
      if (event.hasError()) {
        onError(stream, event.getError());
        stream.subscriptions().remove(event.getRequestId());
        unsubscribed.add(subscription.span());
      }
      event.getEntries().getEntriesList().forEach(subscription.matcher()::onRow);
    }
    if (message.hasResolvedTs()) {
      subscription(stream, message.getResolvedTs().getRequestId())
          .matcher()
          .onResolved(message.getResolvedTs().getTs());
    }
  }

  private static Subscription subscription(FeedStream stream, long requestId) {
    Subscription subscription = stream.subscriptions().get(requestId);
    if (subscription == null) {
      throw new ClusterViolation("change feed: an event after the error of request " + requestId);
    }
    return subscription;
  }

  private void onError(FeedStream stream, Error error) {
    if (stream.kind() == Connection.Kind.WATCH
        && error.getCompatibility().getRequiredVersion().contains("an SST ingest")) {
      watching = false;
    } else if (error.hasCongested()) {
      world.probes.hit("feed congested");
    } else if (error.hasEpochNotMatch()) {
      world.probes.hit("feed resubscribed after a split or merge");
    } else if (error.hasNotLeader() || error.hasRegionNotFound() || error.hasServerIsBusy()) {
      world.probes.hit("feed resubscribed at another leader");
    } else {
      fail("an error that ends TiCDC: " + error);
    }
  }

  private static void fail(String violation) {
    throw new ClusterViolation("change feed: " + violation);
  }

  private Stream<Subscription> subscriptions() {
    return streams.values().stream().flatMap(stream -> stream.subscriptions().values().stream());
  }

  /** Every change up to this timestamp has been received. */
  long resolvedTs() {
    return Stream.concat(unsubscribed.stream(), subscriptions().map(Subscription::span))
        .mapToLong(Span::resolvedTs)
        .min()
        .orElseThrow();
  }

  /** Requires that the feed equals the history. No lock may be left in the cluster. */
  void verify(CommitHistory history) {
    Set<Version> seen = new HashSet<>();
    for (Row row : received) {
      String key = row.getKey().toStringUtf8();
      Version version = history.version(key, row.getCommitTs());
      Optional<String> value =
          row.getOpType() == Row.OpType.DELETE
              ? Optional.empty()
              : Optional.of(row.getValue().toStringUtf8());
      if (version == null || version.origin() == Origin.IMPORT || !value.equals(version.value())) {
        fail(
            "received "
                + new Version(key, row.getCommitTs(), value, Origin.TRANSACTION)
                + ", but the history has "
                + version);
      }
      String oldValue = row.getOldValue().toStringUtf8();
      if (!oldValue.equals(history.valueAt(key, row.getCommitTs() - 1).orElse(""))) {
        fail("wrong old value '" + CommitHistory.abbreviate(oldValue) + "' with " + version);
      }
      seen.add(version);
    }
    history.changes(startTs, resolvedTs()).stream()
        .filter(version -> !seen.contains(version))
        .forEach(version -> fail("never received " + version));
    subscriptions()
        .flatMap(subscription -> subscription.matcher().unmatched().stream())
        .forEach(prewrite -> fail("PREWRITE never matched: " + prewrite));
  }

  void close() {
    closed = true;
    streams.values().forEach(stream -> stream.client().close());
  }

  /** Of everything received, in order. */
  long traceHash() {
    return received.stream()
        .mapToLong(Row::getCommitTs)
        .reduce(nextRequestId, (a, b) -> 31 * a + b);
  }
}
