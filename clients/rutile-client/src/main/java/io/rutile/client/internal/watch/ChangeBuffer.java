package io.rutile.client.internal.watch;

import com.google.protobuf.ByteString;
import java.util.NavigableSet;
import java.util.PriorityQueue;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sorts the changes of a watch by commit ts and key, and delivers each change to the consumer once
 * no earlier change can arrive.
 *
 * <p>The buffer accepts a window of that order, from {@link #floor} up to {@link #ceiling}.
 * Normally the window has no upper bound. When a change is evicted for lack of memory, or arrives
 * without its value, the ceiling is lowered to that change and all later changes are ignored. Once
 * the consumer reaches the ceiling, {@link #rewind} makes it the new floor, and the watch
 * resubscribes to get the ignored changes again. The first change is never evicted, so the watch
 * always makes progress.
 *
 * <p>The watch thread fills the buffer, and any thread may consume from it. Callbacks run outside
 * the monitor.
 */
public final class ChangeBuffer {
  private static final Version NO_CEILING = Version.position(Long.MAX_VALUE, ByteString.EMPTY);

  /**
   * @param lastInCommit whether every later change has a higher commit ts
   */
  public record Delivery(Version version, boolean lastInCommit) {}

  private final NavigableSet<Version> changes = new TreeSet<>(Version.ORDER);

  /** The commit ts of each unacknowledged change that {@link #pollUnacknowledged} has returned. */
  private final PriorityQueue<Long> unacknowledged = new PriorityQueue<>();

  private final MemoryTracker memory;
  private final Runnable onExhausted;
  private Version floor;
  private Version ceiling = NO_CEILING;
  private long resolvedTs;
  private long bytes;
  private @Nullable Runnable onReady;

  /** Consumers wait on this, because the monitor would pin a virtual thread before Java 24. */
  private @Nullable CountDownLatch readySignal;

  private @Nullable RuntimeException failure;
  private boolean closed;

  /**
   * @param onExhausted called when the consumer has taken the last change below the ceiling
   */
  ChangeBuffer(long fromTs, MemoryTracker memory, Runnable onExhausted) {
    this.floor = Version.position(fromTs, ByteString.EMPTY);
    this.resolvedTs = fromTs;
    this.memory = memory;
    this.onExhausted = onExhausted;
  }

  // Methods for the watch thread.

  /** Adds a change above the resolved ts. Duplicates are ignored. */
  synchronized void add(Version change) {
    if (accepts(change) && changes.add(change)) {
      addMemoryUsage(change.bytes());
    }
  }

  /** Records that a change exists at this position, but its value is unknown. */
  synchronized void addMissing(Version position) {
    if (accepts(position) && !changes.contains(position)) {
      while (!changes.isEmpty() && position.isBefore(changes.last())) {
        dropLast();
      }
      ceiling = position;
    }
  }

  private boolean accepts(Version change) {
    return !closed && !change.isBefore(floor) && change.isBefore(ceiling);
  }

  /** Evicts the newest quarter of the changes, by size. */
  synchronized void evict() {
    long target = bytes - bytes / 4;
    while (changes.size() > 1 && bytes >= target) {
      dropLast();
    }
  }

  private void dropLast() {
    Version last = changes.pollLast();
    addMemoryUsage(-last.bytes());
    ceiling = Version.position(last.commitTs(), last.key());
  }

  synchronized long bytes() {
    return bytes;
  }

  /** Returns the size of the first change, which cannot be evicted. */
  synchronized long pinnedBytes() {
    return changes.isEmpty() ? 0 : changes.first().bytes();
  }

  /** Advances the resolved ts. Every change up to the timestamp must have been added. */
  void advance(long timestamp) {
    synchronized (this) {
      if (!closed) { // A closed buffer ignores changes, so its checkpoint must not advance.
        resolvedTs = Math.max(resolvedTs, timestamp);
      }
    }
    wakeConsumer();
  }

  /** Returns whether all changes below the ceiling have arrived, so no subscription is needed. */
  synchronized boolean isFull() {
    return resolvedTs >= ceiling.commitTs();
  }

  synchronized boolean isExhausted() {
    return isFull() && changes.isEmpty();
  }

  /**
   * Makes an exhausted buffer accept the changes that it had ignored. Returns the checkpoint to
   * subscribe from.
   */
  synchronized long rewind() {
    floor = ceiling;
    ceiling = NO_CEILING;
    resolvedTs = floor.commitTs() - 1;
    return resolvedTs;
  }

  /** Fails the buffer. The consumer first gets the changes up to the resolved ts. */
  void fail(RuntimeException cause) {
    synchronized (this) {
      failure = failure == null ? cause : failure;
    }
    wakeConsumer();
  }

  private void wakeConsumer() {
    Runnable callback;
    synchronized (this) {
      if (!isReady()) {
        return;
      }
      if (readySignal != null) {
        readySignal.countDown();
        readySignal = null;
      }
      callback = onReady;
      onReady = null;
    }
    if (callback != null) {
      callback.run();
    }
  }

  private void addMemoryUsage(long delta) {
    bytes += delta;
    memory.add(delta);
  }

  // Methods for the consumer.

  private boolean hasResolvedChange() {
    return !changes.isEmpty() && changes.first().commitTs() <= resolvedTs;
  }

  private boolean isReady() {
    return closed || failure != null || hasResolvedChange();
  }

  /** Returns the next change; null if there is none yet, or if the buffer is closed. */
  public @Nullable Delivery poll() {
    return remove(false);
  }

  /** Like {@link #poll}, but the checkpoint stays below the change until {@link #acknowledge}. */
  public @Nullable Delivery pollUnacknowledged() {
    return remove(true);
  }

  public synchronized void acknowledge(long commitTs) {
    unacknowledged.remove(commitTs);
  }

  private @Nullable Delivery remove(boolean needsAck) {
    Delivery delivery;
    boolean exhausted;
    synchronized (this) {
      if (!hasResolvedChange()) {
        if (failure != null && !closed) {
          throw failure;
        }
        return null;
      }
      Version change = changes.pollFirst();
      addMemoryUsage(-change.bytes());
      if (needsAck) {
        unacknowledged.add(change.commitTs());
      }
      delivery = new Delivery(change, removedUpTo() >= change.commitTs());
      exhausted = isExhausted();
    }
    if (exhausted) {
      onExhausted.run();
    }
    return delivery;
  }

  /** Waits up to {@code nanos} for a change, a failure or a close. May return early. */
  public void await(long nanos) throws InterruptedException {
    CountDownLatch signal;
    synchronized (this) {
      if (isReady()) {
        return;
      }
      if (readySignal == null) {
        readySignal = new CountDownLatch(1);
      }
      signal = readySignal;
    }
    boolean unused = signal.await(nanos, TimeUnit.NANOSECONDS);
  }

  /** Runs a non-blocking callback once, as soon as there is a change, a failure or a close. */
  void whenReady(Runnable callback) {
    synchronized (this) {
      onReady = callback;
    }
    wakeConsumer();
  }

  /** Returns the highest timestamp up to which every change has been consumed. */
  public synchronized long checkpoint() {
    Long oldest = unacknowledged.peek();
    return oldest == null ? removedUpTo() : Math.min(removedUpTo(), oldest - 1);
  }

  private long removedUpTo() {
    Version next = changes.isEmpty() ? ceiling : changes.first();
    return Math.min(resolvedTs, next.commitTs() - 1);
  }

  public synchronized boolean isClosed() {
    return closed;
  }

  /** Drops all changes, but keeps the checkpoint. */
  public void close() {
    synchronized (this) {
      closed = true;
      while (!changes.isEmpty()) {
        dropLast();
      }
    }
    wakeConsumer();
  }
}
