package io.rutile.meta;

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
 * The watches of one member. Delivery costs watches times events, so it runs on its own thread,
 * where it cannot delay Raft or a write.
 *
 * <p>Each watch knows the next revision that it needs. A delivery round takes that from the backlog
 * of recent changes or, if the backlog does not reach back that far, from the state's history. The
 * backlog can therefore be dropped at any time, and is when it grows too large.
 *
 * <p>Guarded by {@code this}. Listeners are called without the lock.
 */
final class WatchRegistry {
  static final long BACKLOG_BYTES_MAX = Share.PD_WATCH_EVENTS.bytes() / 4;

  /** The objects of an event, beyond its serialized size. */
  private static final int EVENT_BYTES = 128;

  private final MvccState state;
  private final Executor delivery;
  private final Set<Watch> watches = new LinkedHashSet<>();

  /** Consecutive changes up to {@link #published}. */
  private List<Change> backlog = new ArrayList<>();

  private long backlogBytes;
  private long published;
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
    this.published = state.revision();
  }

  synchronized WatchHandle add(WatchSpec spec, WatchListener listener) {
    Watch watch = new Watch(spec, listener);
    watches.add(watch);
    schedule();
    return watch;
  }

  /** Called by the store's thread for every revision. */
  synchronized void publish(Change change) {
    published = change.revision();
    if (watches.isEmpty() || backlogBytes > BACKLOG_BYTES_MAX) {
      dropBacklog();
    }
    if (!watches.isEmpty()) {
      backlog.add(change);
      for (Event event : change.events()) {
        backlogBytes += EVENT_BYTES + event.getSerializedSize();
      }
      schedule();
    }
  }

  /** Called by the store's thread after a snapshot has replaced the state. */
  synchronized void restored() {
    published = state.revision();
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
  }

  private void schedule() {
    if (!scheduled && !stopped) {
      scheduled = true;
      delivery.execute(this::deliverRound);
    }
  }

  private void deliverRound() {
    List<Watch> receivers;
    List<Change> changes;
    long newest;
    CompletableFuture<Long> waiting;
    synchronized (this) {
      scheduled = false;
      receivers = List.copyOf(watches);
      changes = backlog;
      dropBacklog();
      newest = published;
      waiting = progress;
      progress = null;
    }
    for (Watch watch : receivers) {
      watch.advance(changes, newest);
    }
    if (waiting != null) {
      waiting.complete(newest);
    }
  }

  private final class Watch implements WatchHandle {
    private final WatchSpec spec;
    private final WatchListener listener;
    private final boolean startsCompacted;
    private volatile boolean closed;

    /** Owned by: the delivery thread. */
    private long nextRevision;

    Watch(WatchSpec spec, WatchListener listener) {
      this.spec = spec;
      this.listener = listener;
      this.nextRevision = spec.startRevision() > 0 ? spec.startRevision() : state.revision() + 1;
      this.startsCompacted = spec.startRevision() > 0 && nextRevision < state.compactRevision();
    }

    void advance(List<Change> changes, long newest) {
      if (closed || nextRevision > newest) {
        return;
      }
      if (!startsCompacted && !changes.isEmpty() && changes.getFirst().revision() <= nextRevision) {
        for (Change change : changes) {
          if (change.revision() >= nextRevision && !deliver(change)) {
            break;
          }
        }
      } else if (!state.replay(spec, nextRevision, newest, this::deliver)) {
        close();
        listener.compacted(state.compactRevision());
      }
      nextRevision = newest + 1;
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
      if (!matching.isEmpty() && !listener.events(change.revision(), matching)) {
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
