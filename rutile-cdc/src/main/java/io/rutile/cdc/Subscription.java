package io.rutile.cdc;

import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.cdcpb.Event.Entries;
import io.rutile.proto.cdcpb.Event.LogType;
import io.rutile.proto.cdcpb.Event.Row;
import io.rutile.proto.metapb.Region;
import io.rutile.region.Modify;
import io.rutile.region.observe.AppliedBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's interest in one region, from its request until something ends it; then nothing more
 * is sent for it.
 *
 * <p>From the beginning it keeps what is applied. Meanwhile a snapshot is read; then it drops what
 * the snapshot had, and passes on the rest in the order of the log. So nothing is missed. Threads:
 * changes come from apply workers, are worked on by one thread at a time, and this object's monitor
 * guards what is between them.
 */
final class Subscription {
  private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);

  private static final int ITEMS_AT_A_TIME = 256;
  private static final long BYTES_AT_A_TIME = 1 << 20;
  private static final long ENTRY_BYTES = 64;

  /** What waits to be passed on. */
  private sealed interface Item {
    record Applied(AppliedBatch batch, long bytes) implements Item {}

    record Initialized() implements Item {}

    record Resolved(long timestamp) implements Item {}
  }

  private enum Phase {
    SCANNING,
    LIVE,
    ENDED
  }

  private final FeedKey key;
  private final Region region;
  private final Outbox outbox;
  private final MemoryQuota quota;
  private final RowSource maker;
  private final Consumer<Subscription> onStop;
  private final Deque<Item> items = new ArrayDeque<>();
  private Phase phase = Phase.SCANNING;
  private long scannedIndex;
  private long itemBytes;
  private long resolved;
  private boolean working;

  /**
   * @param region as it is now; another version of its epoch has another range
   * @param onStop told once when it ends
   */
  Subscription(
      FeedKey key,
      Region region,
      Outbox outbox,
      MemoryQuota quota,
      RowSource maker,
      Consumer<Subscription> onStop) {
    this.key = key;
    this.region = region;
    this.onStop = onStop;
    this.outbox = outbox;
    this.quota = quota;
    this.maker = maker;
  }

  FeedKey key() {
    return key;
  }

  Region region() {
    return region;
  }

  boolean isOfEpoch(Region other) {
    return region.getRegionEpoch().getVersion() == other.getRegionEpoch().getVersion();
  }

  synchronized boolean hasEnded() {
    return phase == Phase.ENDED;
  }

  RowSource maker() {
    return maker;
  }

  private static long sizeOf(AppliedBatch batch) {
    long bytes = ENTRY_BYTES;
    for (Modify modify : batch.modifies()) {
      if (modify instanceof Modify.Put put) {
        bytes += ENTRY_BYTES + put.key().length + put.value().length;
      }
    }
    return bytes;
  }

  /**
   * An entry was applied.
   *
   * @return whether {@link #work} has to be called
   */
  boolean onApplied(AppliedBatch batch) {
    long bytes = sizeOf(batch);
    synchronized (this) {
      if (phase == Phase.ENDED || batch.index() <= scannedIndex) {
        return false;
      }
      if (quota.tryAcquire(bytes)) {
        itemBytes += bytes;
        items.add(new Item.Applied(batch, bytes));
        return mustWork();
      }
    }
    end(FeedErrors.congested(key.regionId()));
    return false;
  }

  /** Everything committed at or below the timestamp was applied, and this object was told. */
  synchronized boolean onResolved(long timestamp) {
    if (phase != Phase.LIVE || Long.compareUnsigned(timestamp, resolved) <= 0) {
      return false;
    }
    resolved = timestamp;
    items.add(new Item.Resolved(timestamp));
    return mustWork();
  }

  /**
   * The rows of the snapshot are sent.
   *
   * @param index everything up to it was in the snapshot, and nothing else; an entry is readable
   *     before it is told of, so some of them may still come
   */
  synchronized boolean onScanned(long index) {
    if (phase != Phase.SCANNING) {
      return false;
    }
    while (items.peek() instanceof Item.Applied applied && applied.batch().index() <= index) {
      items.remove();
      release(applied.bytes());
    }
    scannedIndex = index;
    phase = Phase.LIVE;
    items.add(new Item.Initialized());
    return mustWork();
  }

  private void release(long bytes) {
    itemBytes -= bytes;
    quota.release(bytes);
  }

  /** One thread at a time works on the items, and only when the snapshot is done with. */
  private boolean mustWork() {
    if (phase != Phase.LIVE || working) {
      return false;
    }
    working = true;
    return true;
  }

  /** Passes on what waits, several entries at a time. */
  void work() {
    for (List<Item> some = next(); !some.isEmpty(); some = next()) {
      try {
        pass(some);
      } catch (RuntimeException e) {
        LOG.warn("changes of region {} cannot be told", key.regionId(), e);
        end(FeedErrors.notFound(key.regionId()));
      } finally {
        maker.rest();
      }
    }
  }

  private synchronized List<Item> next() {
    List<Item> some = new ArrayList<>();
    long bytes = 0;
    while (some.size() < ITEMS_AT_A_TIME && bytes < BYTES_AT_A_TIME && !items.isEmpty()) {
      Item item = items.remove();
      bytes += item instanceof Item.Applied applied ? applied.bytes() : 0;
      some.add(item);
    }
    release(bytes); // for their rows
    working = !some.isEmpty();
    return some;
  }

  private void pass(List<Item> some) {
    Parcels parcels = new Parcels(this::offer);
    for (Item item : some) {
      switch (item) {
        case Item.Applied applied -> maker.rows(applied.batch(), parcels::add);
        case Item.Initialized _ ->
            parcels.add(Row.newBuilder().setType(LogType.INITIALIZED).build());
        case Item.Resolved reached -> {
          if (parcels.flush()) {
            sendResolved(reached.timestamp());
          }
        }
      }
    }
    parcels.flush();
  }

  /**
   * Sends rows of changes; false when the subscription has ended. What was before may be longer
   * than the changes that the quota has admitted: a client that has no room for them loses the
   * region.
   */
  private boolean offer(List<Row> rows) {
    Event event = event(rows);
    synchronized (this) {
      if (phase == Phase.ENDED || outbox.offer(event)) {
        return phase != Phase.ENDED;
      }
    }
    end(FeedErrors.congested(key.regionId()));
    return false;
  }

  private synchronized void sendResolved(long timestamp) {
    if (phase != Phase.ENDED) {
      outbox.addResolved(key.regionId(), key.requestId(), timestamp);
    }
  }

  /** Sends rows of the scan, which waits for its client; false when the subscription has ended. */
  synchronized boolean send(List<Row> rows) {
    if (phase != Phase.ENDED) {
      outbox.add(event(rows));
    }
    return phase != Phase.ENDED;
  }

  private Event event(List<Row> rows) {
    return Event.newBuilder()
        .setRegionId(key.regionId())
        .setRequestId(key.requestId())
        .setEntries(Entries.newBuilder().addAllEntries(rows))
        .build();
  }

  /** Ends it without a word: its reason is to follow by {@link #tell}. False when it had ended. */
  boolean stop() {
    return stop(false);
  }

  /**
   * @param drop whether what was not sent yet will not be
   */
  private boolean stop(boolean drop) {
    synchronized (this) {
      if (phase == Phase.ENDED) {
        return false;
      }
      phase = Phase.ENDED;
      if (drop) {
        outbox.drop(key);
      }
      items.clear();
      quota.release(itemBytes);
      itemBytes = 0;
    }
    onStop.accept(this);
    return true;
  }

  void tell(Error reason) {
    outbox.refuse(key, reason);
  }

  /**
   * Ends it with a reason, if it has not ended. A client that did not read begins anew where it
   * was, and makes room for others.
   */
  void end(Error reason) {
    if (stop(reason.hasCongested())) {
      tell(reason);
    }
  }
}
