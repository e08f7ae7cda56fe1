package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.ClusterViolation.require;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.cdc.Connection;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.ChangeDataRequest.KvAPI;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.kvrpcpb.ExtraOp;
import io.rutile.verify.check.FeedMatcher;
import io.rutile.verify.pairs.Delivery;
import io.rutile.verify.pairs.ResultChecker;
import io.rutile.verify.pairs.View;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A CDC consumer that subscribes to all keys as TiCDC does: it opens one stream per store and one
 * subscription per region, resubscribes from the last resolved ts after a retryable error, and
 * holds GC back at its checkpoint. It occasionally stalls or drops a stream. {@link FeedMatcher}
 * checks the protocol, and the {@link ResultChecker} checks the content.
 */
final class FeedConsumer {
  private static final long MAX_POLL_NANOS = 400 * World.MILLI;
  private static final long MAX_STALL_NANOS = 30 * World.SECOND;
  private static final int STALLS_ONE_IN = 150;
  private static final int DISCONNECTS_ONE_IN = 300;

  /** A range of encoded keys whose changes have been received up to a timestamp. */
  private record Span(byte[] start, byte[] end, long resolvedTs) {}

  private record OldValue(Delivery change, Optional<String> value, long receivedTs) {}

  private record Subscription(byte[] start, byte[] end, FeedMatcher matcher) {
    Span span() {
      return new Span(start, end, matcher.resolvedTs());
    }
  }

  /**
   * @param subscriptions the subscriptions by request ID
   */
  private record StoreStream(FeedStream client, Map<Long, Subscription> subscriptions) {}

  private final TableCluster cluster;
  private final World world;
  private final SplittableRandom random;
  private final long startTs;
  private final Map<Long, StoreStream> streams = new TreeMap<>();
  private final List<Span> unsubscribed = new ArrayList<>();
  private final Set<Delivery> received = new LinkedHashSet<>();
  private final List<OldValue> oldValues = new ArrayList<>();
  private final ResultChecker checker;
  private final KvAPI kind;
  private @Nullable String fatalError;
  private long lossTs;
  private long heldTs;
  private long nextRequestId = 1;
  private boolean closed;

  /**
   * @param kind whether the consumer subscribes to raw or transactional keys
   */
  FeedConsumer(
      TableCluster cluster,
      ResultChecker checker,
      KvAPI kind,
      long startTs,
      SplittableRandom random) {
    this.checker = checker;
    this.kind = kind;
    this.cluster = cluster;
    this.world = cluster.world();
    this.random = random;
    this.startTs = startTs;
    this.heldTs = startTs;
  }

  /**
   * @param faults the phase during which the consumer stalls and drops streams
   */
  void start(Phase faults) {
    cluster.gc.acquireHold(heldTs);
    // TiKV never releases a raw subscription from the transactions' locks in its range.
    unsubscribed.add(
        kind == KvAPI.RawKV && cluster.coverage.hasTikv()
            ? new Span(
                KeyCodec.encode(Latin1.bytes("r")), KeyCodec.encode(Latin1.bytes("s")), startTs)
            : new Span(Bytes.EMPTY, Bytes.EMPTY, startTs));
    world.startDaemon(
        "feed-consumer",
        self -> {
          while (!closed && fatalError == null) {
            boolean injectFaults = faults.isActive();
            for (long storeId : List.copyOf(streams.keySet())) {
              poll(storeId, injectFaults && random.nextInt(DISCONNECTS_ONE_IN) == 0);
            }
            List<Span> open = List.copyOf(unsubscribed);
            unsubscribed.clear();
            open.forEach(this::subscribe);
            holdGc();
            boolean stall = injectFaults && random.nextInt(STALLS_ONE_IN) == 0;
            self.sleep(random.nextLong(stall ? MAX_STALL_NANOS : MAX_POLL_NANOS));
          }
          cluster.gc.releaseHold(heldTs);
        });
  }

  private void holdGc() {
    cluster.gc.releaseHold(heldTs);
    heldTs = resolvedTs();
    cluster.gc.acquireHold(heldTs);
  }

  /** Subscribes to the regions of a span in key order. The remainder is retried later. */
  private void subscribe(Span span) {
    RegionInfo region = world.locate(span.start());
    if (region == null || !cluster.isReachable(region.leaderStoreId())) {
      unsubscribed.add(span);
      return;
    }
    byte[] end = Bytes.smallerEnd(region.endKey(), span.end());
    StoreStream stream = streams.computeIfAbsent(region.leaderStoreId(), this::connect);
    long requestId = nextRequestId++;
    FeedMatcher matcher =
        new FeedMatcher(
            span.resolvedTs(),
            this::onCommitted,
            FeedConsumer::fail,
            cluster.erasedTransactions::contains);
    if (cluster.coverage.hasTikv()) {
      matcher.tolerateTikv();
    }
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
                .setKvApi(kind)
                .setExtraOp(ExtraOp.ReadOldValue)
                .build());
    if (!Arrays.equals(end, span.end())) {
      subscribe(new Span(end, span.end(), span.resolvedTs()));
    }
  }

  private StoreStream connect(long storeId) {
    return new StoreStream(cluster.openFeed(storeId, Connection.Kind.MULTIPLEXED), new TreeMap<>());
  }

  private void poll(long storeId, boolean drop) {
    StoreStream stream = Objects.requireNonNull(streams.get(storeId));
    if (stream.client().isBroken() || drop) {
      stream.client().close();
      streams.remove(storeId);
      stream.subscriptions().values().forEach(lost -> unsubscribed.add(lost.span()));
      world.probes.hit("feed stream lost");
    } else {
      FeedStream client = stream.client();
      for (ChangeDataEvent message = client.poll(); message != null; message = client.poll()) {
        onMessage(stream, message);
      }
    }
  }

  private void onMessage(StoreStream stream, ChangeDataEvent message) {
    for (Event event : message.getEventsList()) {
      if (isLate(stream, event.getRequestId())) {
        continue;
      }
      Subscription subscription = subscription(stream, event.getRequestId());
      if (event.hasError()) {
        onError(event.getError());
        stream.subscriptions().remove(event.getRequestId());
        unsubscribed.add(subscription.span());
      }
      event.getEntries().getEntriesList().forEach(row -> onRow(subscription.matcher(), row));
    }
    if (message.hasResolvedTs() && !isLate(stream, message.getResolvedTs().getRequestId())) {
      subscription(stream, message.getResolvedTs().getRequestId())
          .matcher()
          .onResolved(message.getResolvedTs().getTs());
    }
  }

  /**
   * Passes a row to the matcher, but treats a commit from before the store loss as a rollback.
   * Unsafe recovery can bring back a lock whose commit was sent long ago.
   */
  private void onRow(FeedMatcher matcher, Row row) {
    if (row.getType() != LogType.INITIALIZED && cluster.isForeign(Latin1.text(row.getKey()))) {
      return;
    }
    if (row.getCommitTs() == 0 || row.getCommitTs() > lossTs) {
      matcher.onRow(row);
    } else if (row.getType() == LogType.COMMIT) {
      matcher.onRow(row.toBuilder().setType(LogType.ROLLBACK).build());
    }
  }

  /** Called when stores are lost, which voids the guarantees for earlier commits. */
  void onStoreLoss() {
    lossTs = world.timestamp();
  }

  private void onCommitted(Row row) {
    Optional<String> value =
        row.getOpType() == Row.OpType.DELETE
            ? Optional.empty()
            : Optional.of(Latin1.text(row.getValue()));
    Delivery delivery = new Delivery(Latin1.text(row.getKey()), row.getCommitTs(), value);
    received.add(delivery);
    if (kind != KvAPI.RawKV) {
      Optional<String> oldValue =
          Optional.of(Latin1.text(row.getOldValue())).filter(old -> !old.isEmpty());
      oldValues.add(new OldValue(delivery, oldValue, world.timestamp()));
    }
  }

  /** TiKV may send events after a subscription's error, and TiCDC ignores them. */
  private boolean isLate(StoreStream stream, long requestId) {
    return cluster.coverage.hasTikv() && !stream.subscriptions().containsKey(requestId);
  }

  private static Subscription subscription(StoreStream stream, long requestId) {
    Subscription subscription = stream.subscriptions().get(requestId);
    if (subscription == null) {
      throw new ClusterViolation("change feed: an event after the error of request " + requestId);
    }
    return subscription;
  }

  private void onError(Error error) {
    if (error.hasCongested()) {
      world.probes.hit("feed congested");
    } else if (error.hasEpochNotMatch()) {
      world.probes.hit("feed resubscribed after a split or merge");
    } else if (error.hasNotLeader() || error.hasRegionNotFound() || error.hasServerIsBusy()) {
      world.probes.hit("feed resubscribed at another leader");
    } else if (error.hasCompatibility()) {
      fatalError = error.getCompatibility().getRequiredVersion();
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

  /** Returns the timestamp up to which all changes have been received. */
  long resolvedTs() {
    return Stream.concat(unsubscribed.stream(), subscriptions().map(Subscription::span))
        .mapToLong(Span::resolvedTs)
        .min()
        .orElseThrow();
  }

  /** The error with which a store ended the feed permanently, if any. */
  Optional<String> fatalError() {
    return Optional.ofNullable(fatalError);
  }

  /**
   * Waits for every change up to a timestamp, and reports the changes for checking. All locks must
   * have been resolved.
   */
  void catchUp(long timestamp) {
    cluster.runUntil(
        () -> fatalError != null || resolvedTs() >= timestamp,
        () -> "the change feed of " + kind + " does not catch up");
    require(fatalError == null, "the change feed was refused: " + fatalError);
    if (kind == KvAPI.RawKV) {
      checker.reportRawChanges(cluster.layout.rawKeys(), received);
    } else {
      checker.reportChanges(
          View.CHANGEFEED, cluster.layout.txnKeys(), startTs, resolvedTs(), received);
      oldValues.forEach(old -> checker.reportOldValue(old.change(), old.value(), old.receivedTs()));
    }
    subscriptions()
        .flatMap(subscription -> subscription.matcher().unmatched().stream())
        .forEach(prewrite -> fail("PREWRITE never matched: " + prewrite));
  }

  void close() {
    closed = true;
    streams.values().forEach(stream -> stream.client().close());
  }

  /** A hash of everything received, in order. */
  long traceHash() {
    return received.stream()
        .mapToLong(Delivery::commitTs)
        .reduce(nextRequestId, (a, b) -> 31 * a + b);
  }
}
