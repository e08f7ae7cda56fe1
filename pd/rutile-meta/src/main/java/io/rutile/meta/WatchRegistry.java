package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.meta.MvccState.Change;
import io.rutile.proto.mvccpb.Event;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delivers events to the watches of one member. The cost of delivery is proportional to the number
 * of watches times the number of events, so it runs on its own thread, where it cannot delay Raft
 * or a write.
 *
 * <p>Each watch tracks the next revision that it needs. Its events come from a backlog of recent
 * changes or, if the backlog does not reach back that far, are replayed from the MVCC history.
 *
 * <p>Replay is the last resort: it scans the watch's whole range, and a store that is near its
 * quota keeps very little history. So once the backlog is full, large events are reduced to their
 * keys, which forces a replay only for the watches on those keys. The whole backlog is dropped only
 * if it still grows to twice its limit. {@link SpaceQuota} does not compact beyond {@link
 * #watchSafeRevision} unless delivery is late.
 *
 * <p>Guarded by {@code this}. Listeners are called without the lock.
 */
final class WatchRegistry {
  static final long MAX_BACKLOG_BYTES = Share.PD_WATCH_EVENTS.bytes() / 4;

  /** The heap overhead of an event, in addition to its serialized size. */
  private static final int EVENT_OVERHEAD_BYTES = 128;

  private static final int LARGE_EVENT_BYTES = 4 << 10;

  /**
   * A change without its events on {@code omittedKeys}. The keys of its remaining events lie
   * between {@code minKey} and {@code maxKey}, inclusive.
   */
  private record Entry(
      Change change,
      List<ByteString> omittedKeys,
      long bytes,
      ByteString minKey,
      ByteString maxKey) {
    static Entry of(Change change, List<ByteString> omittedKeys) {
      long bytes = 0;
      ByteString minKey =
          change.events().isEmpty()
              ? ByteString.EMPTY
              : change.events().getFirst().getKv().getKey();
      ByteString maxKey = minKey;
      for (Event event : change.events()) {
        bytes += EVENT_OVERHEAD_BYTES + event.getSerializedSize();
        ByteString key = event.getKv().getKey();
        if (KeyRanges.ORDER.compare(key, maxKey) > 0) {
          maxKey = key;
        } else if (KeyRanges.ORDER.compare(key, minKey) < 0) {
          minKey = key;
        }
      }
      for (ByteString key : omittedKeys) {
        bytes += EVENT_OVERHEAD_BYTES + key.size();
      }
      return new Entry(change, omittedKeys, bytes, minKey, maxKey);
    }

    static Entry withoutLargeEvents(Change change) {
      List<Event> kept = new ArrayList<>();
      List<ByteString> omittedKeys = new ArrayList<>();
      for (Event event : change.events()) {
        if (event.getSerializedSize() > LARGE_EVENT_BYTES) {
          omittedKeys.add(event.getKv().getKey());
        } else {
          kept.add(event);
        }
      }
      return of(new Change(change.revision(), kept), omittedKeys);
    }
  }

  private final MvccState state;
  private final Executor delivery;
  private final Set<Watch> watches = new LinkedHashSet<>();

  /** Consecutive changes up to {@link #publishedRevision}. */
  private List<Entry> backlog = new ArrayList<>();

  private long backlogBytes;

  /**
   * The size of the largest backlog entry. It is not counted against the limit, so that one range
   * delete cannot overflow the backlog.
   */
  private long largestEntryBytes;

  private long publishedRevision;
  private long deliveredRevision;
  private @Nullable CompletableFuture<Long> progress;
  private boolean scheduled;
  private boolean stopped;

  /** Delivers on a thread that exists only while there is work. */
  WatchRegistry(MvccState state) {
    this(
        state,
        new ThreadPoolExecutor(
            0,
            1,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name("pd-watch").daemon().factory()));
  }

  /**
   * @param delivery runs one task at a time
   */
  WatchRegistry(MvccState state, Executor delivery) {
    this.state = state;
    this.delivery = delivery;
    this.publishedRevision = state.revision();
  }

  synchronized WatchHandle add(WatchSpec spec, WatchListener listener) {
    Watch watch = new Watch(spec, listener);
    watches.add(watch);
    schedule();
    return watch;
  }

  /** Called by the store's thread for every revision. */
  synchronized void publish(Change change) {
    publishedRevision = change.revision();
    if (watches.isEmpty()) {
      dropBacklog();
      return;
    }
    Entry entry =
        backlogBytes > MAX_BACKLOG_BYTES
            ? Entry.withoutLargeEvents(change)
            : Entry.of(change, List.of());
    if (backlogBytes + Math.min(0, entry.bytes - largestEntryBytes) > 2 * MAX_BACKLOG_BYTES) {
      dropBacklog();
    }
    backlog.add(entry);
    backlogBytes += entry.bytes;
    largestEntryBytes = Math.max(largestEntryBytes, entry.bytes);
    schedule();
  }

  /** Returns the revision up to which the watches no longer need the history. Does not wait. */
  synchronized long watchSafeRevision() {
    return watches.isEmpty() ? publishedRevision : deliveredRevision;
  }

  /** Called by the store's thread after a snapshot has replaced the state. */
  synchronized void onRestored() {
    publishedRevision = state.revision();
    dropBacklog();
    if (!watches.isEmpty()) {
      schedule();
    }
  }

  /** See {@link MetaStore#deliveredRevision}. */
  synchronized CompletionStage<Long> deliveredRevision() {
    if (stopped) {
      return CompletableFuture.failedFuture(MetaStoreException.closed());
    }
    CompletableFuture<Long> next = progress == null ? new CompletableFuture<>() : progress;
    progress = next;
    schedule();
    return next;
  }

  /** Ends all watches without telling their listeners, and waits for the delivery thread. */
  void close() {
    synchronized (this) {
      stopped = true;
      List.copyOf(watches).forEach(Watch::close);
    }
    if (delivery instanceof ExecutorService thread) {
      thread.close();
    }
  }

  private void dropBacklog() {
    backlog = new ArrayList<>();
    backlogBytes = 0;
    largestEntryBytes = 0;
  }

  private void schedule() {
    if (!scheduled && !stopped) {
      scheduled = true;
      delivery.execute(this::deliverRound);
    }
  }

  private void deliverRound() {
    List<Watch> receivers;
    List<Entry> entries;
    long latestRevision;
    CompletableFuture<Long> progressRequest;
    synchronized (this) {
      scheduled = false;
      receivers = List.copyOf(watches);
      entries = backlog;
      dropBacklog();
      latestRevision = publishedRevision;
      progressRequest = progress;
      progress = null;
    }
    for (Watch watch : receivers) {
      watch.advance(entries, latestRevision);
    }
    synchronized (this) {
      deliveredRevision = latestRevision;
    }
    if (progressRequest != null) {
      progressRequest.complete(latestRevision);
    }
  }

  private final class Watch implements WatchHandle {
    private final WatchSpec spec;
    private final WatchListener listener;
    private final boolean isStartRevisionCompacted;
    private volatile boolean closed;

    /** The next revision to deliver. Owned by the delivery thread. */
    private long nextRevision;

    Watch(WatchSpec spec, WatchListener listener) {
      this.spec = spec;
      this.listener = listener;
      this.nextRevision = spec.startRevision() > 0 ? spec.startRevision() : state.revision() + 1;
      this.isStartRevisionCompacted =
          spec.startRevision() > 0 && nextRevision < state.compactRevision();
    }

    void advance(List<Entry> entries, long latestRevision) {
      if (closed || nextRevision > latestRevision) {
        return;
      }
      if (!isStartRevisionCompacted) {
        deliverBacklog(entries);
      }
      if (closed || nextRevision > latestRevision) {
        return;
      }
      if (!state.replay(spec, nextRevision, latestRevision, this::deliver)) {
        close();
        listener.onCompacted(state.compactRevision());
      }
      nextRevision = latestRevision + 1;
    }

    /**
     * Delivers backlog entries up to the first revision that is not there in full for this watch.
     */
    private void deliverBacklog(List<Entry> entries) {
      for (Entry entry : entries) {
        long revision = entry.change.revision();
        if (revision < nextRevision) {
          continue;
        }
        if (revision > nextRevision || coversAny(entry.omittedKeys)) {
          return;
        }
        if (overlaps(entry) && !deliver(entry.change)) {
          return;
        }
        nextRevision++;
      }
    }

    private boolean overlaps(Entry entry) {
      return KeyRanges.ORDER.compare(spec.key(), entry.minKey) >= 0
          ? KeyRanges.ORDER.compare(spec.key(), entry.maxKey) <= 0
          : KeyRanges.contains(spec.key(), spec.rangeEnd(), entry.minKey);
    }

    private boolean coversAny(List<ByteString> keys) {
      for (ByteString key : keys) {
        if (KeyRanges.contains(spec.key(), spec.rangeEnd(), key)) {
          return true;
        }
      }
      return false;
    }

    /** Returns false if the watch has ended. */
    private boolean deliver(Change change) {
      List<Event> matching = new ArrayList<>();
      for (Event event : change.events()) {
        if (KeyRanges.contains(spec.key(), spec.rangeEnd(), event.getKv().getKey())) {
          boolean strip = event.hasPrevKv() && !spec.previousValues();
          matching.add(strip ? MvccState.event(event.getKv(), null) : event);
        }
      }
      if (!matching.isEmpty() && !listener.onEvents(change.revision(), matching)) {
        close();
      }
      return !closed;
    }

    @Override
    public void close() {
      closed = true;
      synchronized (WatchRegistry.this) {
        watches.remove(this);
      }
    }
  }
}
