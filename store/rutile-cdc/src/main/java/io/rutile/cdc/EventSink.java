package io.rutile.cdc;

import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.ResolvedTs;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Queues the events of one connection, in order, until the transport takes them. Regions with the
 * same resolved ts share a message. Thread-safe.
 */
final class EventSink {
  private static final int MAX_MESSAGE_REGIONS = 1024;
  private static final int MAX_MESSAGE_EVENTS = 64;

  /** Small, because the transport buffers one message per connection outside the quota. */
  private static final long MAX_MESSAGE_BYTES = 1 << 20;

  private static final int MAX_ERRORS = 256;

  private sealed interface Entry {
    /**
     * @param owner the subscription that sent the rows, or null for an error, which is never
     *     dropped
     * @param bytes the memory reserved for the event's rows
     */
    record Queued(@Nullable Subscription owner, Event event, long bytes) implements Entry {}

    /** A queued resolved ts, updated in place until its subscription queues another event. */
    final class Resolved implements Entry {
      private final Subscription owner;
      private long timestamp;

      Resolved(Subscription owner) {
        this.owner = owner;
      }
    }
  }

  private final FeedMemory.Account memory;
  private final boolean multiplexed;
  private final Runnable wake;
  private final Deque<Entry> entries = new ArrayDeque<>();
  private final Map<Subscription, Entry.Resolved> lastResolved = new HashMap<>();
  private long bytes;
  private int errors;
  private int unreadTicks;
  private boolean closed;

  /**
   * @param multiplexed whether a resolved ts carries its request id
   * @param wake called when there is something to send; must not block
   */
  EventSink(FeedMemory.Account memory, boolean multiplexed, Runnable wake) {
    this.memory = memory;
    this.multiplexed = multiplexed;
    this.wake = wake;
  }

  /** Queues rows and takes over their reservation. */
  void addRows(Subscription owner, RowBatcher.Batch batch) {
    Event.Builder event = newEvent(owner.id());
    event.getEntriesBuilder().addAllEntries(batch.rows());
    add(new Entry.Queued(owner, event.build(), batch.bytes()));
  }

  void addError(SubscriptionId id, Error error) {
    add(new Entry.Queued(null, newEvent(id).setError(error).build(), 0));
  }

  private static Event.Builder newEvent(SubscriptionId id) {
    return Event.newBuilder().setRegionId(id.regionId()).setRequestId(id.requestId());
  }

  private void add(Entry.Queued entry) {
    synchronized (this) {
      if (closed) {
        memory.releaseRows(entry.bytes());
        return;
      }
      entries.add(entry);
      bytes += entry.bytes();
      if (entry.owner() == null) {
        errors++;
      } else {
        lastResolved.remove(entry.owner());
      }
    }
    wake.run();
  }

  void addResolvedTs(Subscription owner, long timestamp) {
    synchronized (this) {
      if (closed) {
        return;
      }
      Entry.Resolved entry = lastResolved.get(owner);
      if (entry == null) {
        entry = new Entry.Resolved(owner);
        lastResolved.put(owner, entry);
        entries.add(entry);
      }
      entry.timestamp = timestamp;
    }
    wake.run();
  }

  synchronized boolean hasNext() {
    return !entries.isEmpty();
  }

  /** Errors are not charged to the quota. Instead, too many of them pause reading requests. */
  synchronized boolean isFullOfErrors() {
    return errors >= MAX_ERRORS;
  }

  /** Counts a tick, and returns for how many ticks rows have waited with none being read. */
  synchronized int tick() {
    unreadTicks = bytes == 0 ? 0 : unreadTicks + 1;
    return unreadTicks;
  }

  /** Returns the subscriptions that have rows in the queue. */
  synchronized Set<Subscription> subscriptionsWithRows() {
    Set<Subscription> owners = new HashSet<>();
    for (Entry entry : entries) {
      if (entry instanceof Entry.Queued queued && queued.owner() != null) {
        owners.add(queued.owner());
      }
    }
    return owners;
  }

  /**
   * Drops the rows of subscriptions that have ended, and with them every resolved ts that follows.
   * The client gets those rows again when it subscribes from its checkpoint.
   */
  synchronized void dropEnded() {
    long droppedBytes = 0;
    for (int left = entries.size(); left > 0; left--) {
      switch (entries.remove()) {
        case Entry.Resolved entry when entry.owner.hasEnded() -> lastResolved.remove(entry.owner);
        case Entry.Queued entry when entry.owner() != null && entry.owner().hasEnded() ->
            droppedBytes += entry.bytes();
        case Entry kept -> entries.add(kept);
      }
    }
    release(droppedBytes);
  }

  /** Returns the next message, or null if there is none. */
  synchronized @Nullable ChangeDataEvent poll() {
    unreadTicks = 0;
    return switch (entries.peek()) {
      case null -> null;
      case Entry.Resolved first -> pollResolvedTs(first);
      case Entry.Queued _ -> pollEvents();
    };
  }

  private ChangeDataEvent pollResolvedTs(Entry.Resolved first) {
    ResolvedTs.Builder resolved =
        ResolvedTs.newBuilder().setTs(first.timestamp).setRequestId(requestId(first));
    while (resolved.getRegionsCount() < MAX_MESSAGE_REGIONS
        && entries.peek() instanceof Entry.Resolved next
        && next.timestamp == first.timestamp
        && requestId(next) == requestId(first)) {
      resolved.addRegions(next.owner.id().regionId());
      lastResolved.remove(next.owner, next);
      entries.remove();
    }
    return ChangeDataEvent.newBuilder().setResolvedTs(resolved).build();
  }

  private long requestId(Entry.Resolved entry) {
    return multiplexed ? entry.owner.id().requestId() : 0;
  }

  private ChangeDataEvent pollEvents() {
    ChangeDataEvent.Builder message = ChangeDataEvent.newBuilder();
    long messageBytes = 0;
    while (message.getEventsCount() < MAX_MESSAGE_EVENTS
        && entries.peek() instanceof Entry.Queued next
        && (messageBytes == 0 || messageBytes + next.bytes() <= MAX_MESSAGE_BYTES)) {
      message.addEvents(next.event());
      messageBytes += next.bytes();
      errors -= next.owner() == null ? 1 : 0;
      entries.remove();
    }
    release(messageBytes);
    return message.build();
  }

  private void release(long releasedBytes) {
    bytes -= releasedBytes;
    memory.releaseRows(releasedBytes);
  }

  synchronized void close() {
    closed = true;
    entries.clear();
    lastResolved.clear();
    release(bytes);
  }
}
