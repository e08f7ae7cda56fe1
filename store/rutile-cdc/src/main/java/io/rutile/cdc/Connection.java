package io.rutile.cdc;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.TxnStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One {@code EventFeed} stream and its subscriptions. Thread-safe. */
public final class Connection {
  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  public enum Kind {
    /** {@code EventFeed}: one subscription for each region. */
    SINGLE,
    /** {@code EventFeedV2}: a region can be subscribed to under several request ids. */
    MULTIPLEXED,
    /**
     * A stream of the Java client's watches. It is multiplexed, its resolved ts is advanced on
     * demand, and it has old values only on request.
     */
    WATCH
  }

  private final long number;
  private final ChangeFeeds feeds;
  private final Kind kind;
  private final FeedMemory.Account memory;
  private final EventSink sink;
  private final NavigableMap<SubscriptionId, Subscription> subscriptions =
      new ConcurrentSkipListMap<>(
          Comparator.comparingLong(SubscriptionId::requestId)
              .thenComparingLong(SubscriptionId::regionId));
  private volatile boolean closed;

  Connection(long number, ChangeFeeds feeds, FeedMemory.Account memory, Kind kind, Runnable wake) {
    this.number = number;
    this.feeds = feeds;
    this.kind = kind;
    this.memory = memory;
    this.sink = new EventSink(memory, kind != Kind.SINGLE, wake);
  }

  /** Handles a request. A rejection is sent as an error event. */
  public void request(ChangeDataRequest request) {
    switch (request.getRequestCase()) {
      case REGISTER, REQUEST_NOT_SET -> feeds.register(this, request);
      case DEREGISTER ->
          matchingSubscriptions(request)
              .forEach(subscription ->
                  subscription.end(CdcErrors.regionNotFound(subscription.id().regionId())));
      case NOTIFY_TXN_STATUS -> {
        // The client delivers a commit from one region only when the resolved ts of the watch's
        // other regions has reached that commit too.
        long commitTs =
            request.getNotifyTxnStatus().getTxnStatusList().stream()
                .mapToLong(TxnStatus::getCommitTs)
                .max()
                .orElse(0);
        matchingSubscriptions(request)
            .forEach(watch -> watch.awaitResolved(commitTs, WatchRounds.MAX_ATTEMPTS));
      }
    }
  }

  /** Returns the subscriptions with the request's ID in its region; region 0 means all regions. */
  private List<Subscription> matchingSubscriptions(ChangeDataRequest request) {
    long requestId = request.getRequestId();
    long regionId = request.getRegionId();
    SubscriptionId first =
        mapKey(new SubscriptionId(requestId, regionId == 0 ? Long.MIN_VALUE : regionId));
    SubscriptionId last =
        mapKey(new SubscriptionId(requestId, regionId == 0 ? Long.MAX_VALUE : regionId));
    return subscriptions.subMap(first, true, last, true).values().stream()
        .filter(subscription -> subscription.id().requestId() == requestId)
        .toList();
  }

  /** Returns false while the client has so many unread errors that its requests must wait. */
  public boolean canAcceptRequests() {
    return !sink.isFullOfErrors();
  }

  /** Returns the next message for the client, or null if there is none. */
  public @Nullable ChangeDataEvent poll() {
    return sink.poll();
  }

  public boolean hasNext() {
    return sink.hasNext();
  }

  /** Ends all subscriptions and frees their memory. */
  public void close() {
    closed = true;
    subscriptions.values().forEach(Subscription::stop);
    sink.close();
    memory.close();
    feeds.onClosed(this);
  }

  FeedStatus status() {
    int scanning = 0;
    long oldestTs = 0;
    long slowestRegionId = 0;
    for (Subscription subscription : subscriptions.values()) {
      scanning += subscription.isInitialized() ? 0 : 1;
      long resolvedTs = subscription.resolvedTs();
      if (resolvedTs != 0 && (oldestTs == 0 || resolvedTs < oldestTs)) {
        oldestTs = resolvedTs;
        slowestRegionId = subscription.id().regionId();
      }
    }
    return new FeedStatus(
        number,
        subscriptions.size(),
        scanning,
        TimeStamp.physicalMillis(oldestTs),
        slowestRegionId,
        memory.usedBytes());
  }

  Kind kind() {
    return kind;
  }

  EventSink sink() {
    return sink;
  }

  FeedMemory.Account memory() {
    return memory;
  }

  boolean isClosed() {
    return closed;
  }

  boolean isSubscribed(SubscriptionId id) {
    return subscriptions.containsKey(mapKey(id));
  }

  void add(Subscription subscription) {
    subscriptions.put(mapKey(subscription.id()), subscription);
  }

  void remove(Subscription subscription) {
    subscriptions.remove(mapKey(subscription.id()), subscription);
  }

  /**
   * Returns the map key for a subscription. Without multiplexing, a region can be subscribed to
   * only once, whatever the request ID.
   */
  private SubscriptionId mapKey(SubscriptionId id) {
    return kind != Kind.SINGLE ? id : new SubscriptionId(0, id.regionId());
  }

  /**
   * Frees this connection's memory by ending the subscriptions that use any of it. The client gets
   * a Congested error and resubscribes from its checkpoint.
   */
  void evictLaggingSubscriptions(String reason) {
    Set<Subscription> withUnreadRows = sink.subscriptionsWithRows();
    List<Subscription> stopped = new ArrayList<>();
    for (Subscription subscription : subscriptions.values()) {
      if ((subscription.isBehind() || withUnreadRows.contains(subscription))
          && subscription.stop()) {
        stopped.add(subscription);
      }
    }
    sink.dropEnded();
    for (Subscription subscription : stopped) {
      subscription.sendError(CdcErrors.congested(subscription.id().regionId()));
    }
    if (!stopped.isEmpty()) {
      LOG.atWarn()
          .addKeyValue("reason", reason)
          .addKeyValue("regions", stopped.size())
          .addKeyValue("first_region_id", stopped.getFirst().id().regionId())
          .log("cdc connection is congested; deregistered its lagging regions");
    }
  }
}
