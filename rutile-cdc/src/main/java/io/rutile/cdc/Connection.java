package io.rutile.cdc;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One {@code EventFeed} stream and its subscriptions. Safe for use by any thread. */
public final class Connection {
  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  private final long number;
  private final ChangeFeeds feeds;
  private final boolean multiplexed;
  private final FeedMemory.Account memory;
  private final EventSink sink;
  private final Map<SubscriptionId, Subscription> subscriptions = new ConcurrentHashMap<>();
  private volatile boolean closed;

  Connection(
      long number,
      ChangeFeeds feeds,
      FeedMemory.Account memory,
      boolean multiplexed,
      Runnable wake) {
    this.number = number;
    this.feeds = feeds;
    this.multiplexed = multiplexed;
    this.memory = memory;
    this.sink = new EventSink(memory, multiplexed, wake);
  }

  /** Registers or deregisters subscriptions. A refusal is sent as an error event. */
  public void request(ChangeDataRequest request) {
    if (!request.hasDeregister()) {
      feeds.register(this, request);
      return;
    }
    for (Subscription subscription : subscriptions.values()) {
      SubscriptionId id = subscription.id();
      if (id.requestId() == request.getRequestId()
          && (request.getRegionId() == 0 || id.regionId() == request.getRegionId())) {
        subscription.end(CdcErrors.regionNotFound(id.regionId()));
      }
    }
  }

  /** False while the client has left so many errors unread that its requests have to wait. */
  public boolean acceptsRequests() {
    return !sink.isFullOfErrors();
  }

  /** The next message for the client, or null if there is none. */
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
    return subscriptions.containsKey(slot(id));
  }

  void add(Subscription subscription) {
    subscriptions.put(slot(subscription.id()), subscription);
  }

  void remove(Subscription subscription) {
    subscriptions.remove(slot(subscription.id()), subscription);
  }

  /** Without multiplexing, a region can be subscribed to only once, whatever the request id. */
  private SubscriptionId slot(SubscriptionId id) {
    return multiplexed ? id : new SubscriptionId(0, id.regionId());
  }

  /**
   * Frees this connection's memory by ending the subscriptions that hold any. The client is told
   * that they are congested and subscribes again from its checkpoint.
   */
  void shed(String reason) {
    Set<Subscription> withUnreadRows = sink.owners();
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
