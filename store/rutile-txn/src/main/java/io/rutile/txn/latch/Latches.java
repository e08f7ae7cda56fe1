package io.rutile.txn.latch;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;

/**
 * Serializes commands that touch the same keys. A command holds the latches of all its keys while
 * it runs, so two commands on one key run one after the other, in FIFO order.
 *
 * <p>A key hashes to one of a fixed number of slots, and to a tag that distinguishes the keys of a
 * slot. Keys with the same slot but different tags do not wait for each other. This matters because
 * two batches of a large transaction nearly always have a slot in common.
 *
 * <p>A slot is an integer: {@code FREE}, the tag of its only holder, or {@code CONTENDED}.
 * Acquiring and releasing an uncontended slot is one compare-and-set each. The holders and waiters
 * of a contended slot are kept in a map. A slot becomes contended, and free again, only under the
 * lock of its map entry.
 *
 * <p>Latches are acquired in ascending order, so there is no deadlock. A command that finds a latch
 * taken joins its queue. The thread that releases the latch hands it over, and acquires the
 * remaining latches on the waiter's behalf. The waiter is therefore woken only once, when it has
 * all of its latches.
 *
 * <p>Thread-safe and non-blocking. Invariants: each latch has at most one holder; every request for
 * which {@link #acquire} returned false is woken exactly once, provided that holders release their
 * latches.
 */
public final class Latches {
  public static final int MAX_SLOTS = 1 << 24;

  // The special slot values are even, so they differ from every tag.
  private static final int FREE = 0;
  private static final int CONTENDED = 2;

  private enum Attempt {
    ACQUIRED,
    QUEUED,
    SLOT_CHANGED
  }

  private final AtomicIntegerArray slots;

  /** For each contended slot, the tags that are held, each with its waiters in order. */
  private final ConcurrentHashMap<Integer, Map<Integer, ArrayDeque<LatchRequest>>> contended =
      new ConcurrentHashMap<>();

  private final int mask;

  /**
   * @param minSlots the minimum number of slots, rounded up to a power of two
   */
  public Latches(int minSlots) {
    if (minSlots < 1 || minSlots > MAX_SLOTS) {
      throw new IllegalArgumentException("latch slots must be in 1.." + MAX_SLOTS);
    }
    int size = Integer.highestOneBit(Math.max(1, 2 * minSlots - 1));
    slots = new AtomicIntegerArray(size);
    mask = size - 1;
  }

  /**
   * Prepares the latches of {@code keys}.
   *
   * @param onAcquired run once, by the releasing thread, if {@link #acquire} returns false; should
   *     only dispatch the command
   */
  public LatchRequest prepare(List<byte[]> keys, Runnable onAcquired) {
    return LatchRequest.of(keys, mask, onAcquired);
  }

  /** Returns whether all latches were acquired. If not, the callback runs once they are. */
  public boolean acquire(LatchRequest request) {
    while (!request.isComplete()) {
      if (!acquireLatch(request.nextLatch(), request)) {
        return false;
      }
      request.onLatchAcquired();
    }
    return true;
  }

  /**
   * Releases the latches of a request that has acquired all of them, and wakes each waiter that now
   * has all of its latches.
   */
  public void release(LatchRequest request) {
    ArrayDeque<LatchRequest> ready = null;
    for (long latch : request.latches()) {
      LatchRequest next = releaseLatch(latch);
      if (next == null) {
        continue;
      }
      next.onLatchAcquired();
      if (acquire(next)) {
        if (ready == null) {
          ready = new ArrayDeque<>(2);
        }
        ready.add(next);
      }
    }
    if (ready != null) {
      ready.forEach(LatchRequest::wake);
    }
  }

  private boolean acquireLatch(long latch, LatchRequest request) {
    int slot = LatchRequest.slotOf(latch);
    int tag = LatchRequest.tagOf(latch);
    while (!slots.compareAndSet(slot, FREE, tag)) {
      Attempt attempt = contend(slot, tag, request);
      if (attempt != Attempt.SLOT_CHANGED) {
        return attempt == Attempt.ACQUIRED;
      }
    }
    return true;
  }

  private Attempt contend(int slot, int tag, LatchRequest request) {
    Attempt[] attempt = {Attempt.SLOT_CHANGED};
    contended.compute(
        slot,
        (_, existing) -> {
          Map<Integer, ArrayDeque<LatchRequest>> waitersByTag =
              existing == null ? markContended(slot) : existing;
          if (waitersByTag != null) {
            attempt[0] = acquireOrEnqueue(waitersByTag, tag, request);
          }
          return waitersByTag;
        });
    return attempt[0];
  }

  /**
   * Marks a slot as contended, and returns a map entry with its current holder. Returns null if the
   * holder has released the slot meanwhile.
   */
  private @Nullable Map<Integer, ArrayDeque<LatchRequest>> markContended(int slot) {
    int holder = slots.get(slot);
    if (holder == FREE || !slots.compareAndSet(slot, holder, CONTENDED)) {
      return null;
    }
    Map<Integer, ArrayDeque<LatchRequest>> waitersByTag = HashMap.newHashMap(2);
    waitersByTag.put(holder, new ArrayDeque<>(1));
    return waitersByTag;
  }

  private static Attempt acquireOrEnqueue(
      Map<Integer, ArrayDeque<LatchRequest>> waitersByTag, int tag, LatchRequest request) {
    ArrayDeque<LatchRequest> waiters = waitersByTag.get(tag);
    if (waiters == null) {
      waitersByTag.put(tag, new ArrayDeque<>(1));
      return Attempt.ACQUIRED;
    }
    waiters.add(request);
    return Attempt.QUEUED;
  }

  /** Returns the latch's next holder, or null if it has no waiter. */
  private @Nullable LatchRequest releaseLatch(long latch) {
    int slot = LatchRequest.slotOf(latch);
    int tag = LatchRequest.tagOf(latch);
    if (slots.compareAndSet(slot, tag, FREE)) {
      return null;
    }
    LatchRequest[] next = new LatchRequest[1];
    contended.compute(
        slot,
        (_, waitersByTag) -> {
          ArrayDeque<LatchRequest> waiters = waitersByTag == null ? null : waitersByTag.get(tag);
          if (waitersByTag == null || waiters == null) {
            throw new IllegalStateException(
                "latch slot " + slot + " released by a command that does not hold it");
          }
          next[0] = waiters.poll();
          if (next[0] == null) {
            waitersByTag.remove(tag);
          }
          if (!waitersByTag.isEmpty()) {
            return waitersByTag;
          }
          slots.set(slot, FREE);
          return null;
        });
    return next[0];
  }
}
