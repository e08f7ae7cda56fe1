package io.rutile.cdc;

import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.ResolvedTs;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What one client is to get, in order, until its connection takes it. Resolved timestamps of
 * several regions travel together when they are the same. Safe for use by any thread.
 */
public final class Outbox {
  private static final int REGIONS_MAX = 1024;
  private static final int EVENTS_MAX = 64;
  private static final long MESSAGE_BYTES_MAX = 6 << 20;

  /** An event, or the resolved timestamp of a region. */
  private sealed interface Entry {
    record Of(Event event, long bytes) implements Entry {}

    /** Waits in its place for the last timestamp before the region's next event. */
    final class Resolved implements Entry {
      private final FeedKey key;
      private long timestamp;

      Resolved(FeedKey key, long timestamp) {
        this.key = key;
        this.timestamp = timestamp;
      }
    }
  }

  private final MemoryQuota quota;
  private final boolean multiplexed;
  private final Runnable wake;
  private final Deque<Entry> entries = new ArrayDeque<>();
  private final Map<FeedKey, Entry.Resolved> resolved = new HashMap<>();
  private long bytes;
  private boolean closed;

  /**
   * @param multiplexed whether resolved timestamps say for which request they are
   * @param wake told that there is something to send; must not block
   */
  Outbox(MemoryQuota quota, boolean multiplexed, Runnable wake) {
    this.quota = quota;
    this.multiplexed = multiplexed;
    this.wake = wake;
  }

  /** Adds what has to be told, room or not. */
  void add(Event event) {
    quota.charge(event.getSerializedSize());
    addCharged(event);
  }

  /** Returns false when there is no room for it. */
  boolean offer(Event event) {
    boolean room = quota.tryAcquire(event.getSerializedSize());
    if (room) {
      addCharged(event);
    }
    return room;
  }

  private void addCharged(Event event) {
    long size = event.getSerializedSize();
    synchronized (this) {
      if (closed) {
        quota.release(size);
        return;
      }
      bytes += size;
      entries.add(new Entry.Of(event, size));
      resolved.remove(keyOf(event));
    }
    wake.run();
  }

  private static FeedKey keyOf(Event event) {
    return new FeedKey(event.getRequestId(), event.getRegionId());
  }

  /** What waits for a region is not wanted any more. */
  synchronized void drop(FeedKey key) {
    resolved.remove(key);
    entries.removeIf(entry ->
        switch (entry) {
          case Entry.Resolved waiting -> waiting.key.equals(key);
          case Entry.Of(Event event, long size) when keyOf(event).equals(key) -> {
            bytes -= size;
            quota.release(size);
            yield true;
          }
          case Entry.Of _ -> false;
        });
  }

  /** Says why nothing more comes for a region. */
  void refuse(FeedKey key, Error reason) {
    add(
        Event.newBuilder()
            .setRegionId(key.regionId())
            .setRequestId(key.requestId())
            .setError(reason)
            .build());
  }

  void addResolved(long regionId, long requestId, long timestamp) {
    synchronized (this) {
      if (closed) {
        return;
      }
      FeedKey key = new FeedKey(requestId, regionId);
      Entry.Resolved waiting = resolved.get(key);
      if (waiting != null) {
        waiting.timestamp = timestamp;
        return;
      }
      Entry.Resolved entry = new Entry.Resolved(key, timestamp);
      resolved.put(key, entry);
      entries.add(entry);
    }
    wake.run();
  }

  public synchronized boolean hasNext() {
    return !entries.isEmpty();
  }

  synchronized long bytes() {
    return bytes;
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** The next message; null when there is none. */
  public synchronized @Nullable ChangeDataEvent poll() {
    Entry first = entries.peek();
    ChangeDataEvent.Builder message = ChangeDataEvent.newBuilder();
    switch (first) {
      case null -> {
        return null;
      }
      case Entry.Resolved reached -> {
        long request = multiplexed ? reached.key.requestId() : 0;
        ResolvedTs.Builder all =
            ResolvedTs.newBuilder().setTs(reached.timestamp).setRequestId(request);
        while (all.getRegionsCount() < REGIONS_MAX
            && entries.peek() instanceof Entry.Resolved next
            && next.timestamp == reached.timestamp
            && (!multiplexed || next.key.requestId() == request)) {
          all.addRegions(next.key.regionId());
          resolved.remove(next.key, next);
          entries.remove();
        }
        message.setResolvedTs(all);
      }
      case Entry.Of _ -> {
        long sent = 0;
        while (message.getEventsCount() < EVENTS_MAX
            && entries.peek() instanceof Entry.Of next
            && (sent == 0 || sent + next.bytes() <= MESSAGE_BYTES_MAX)) {
          message.addEvents(next.event());
          sent += next.bytes();
          entries.remove();
        }
        bytes -= sent;
        quota.release(sent);
      }
    }
    return message.build();
  }

  /** The client is gone. */
  synchronized void close() {
    closed = true;
    entries.clear();
    resolved.clear();
    quota.release(bytes);
    bytes = 0;
  }
}
