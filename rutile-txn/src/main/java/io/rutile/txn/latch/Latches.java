package io.rutile.txn.latch;

import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.jspecify.annotations.Nullable;

/**
 * Serialises commands that touch the same keys. A key hashes to one of a fixed number of slots; a
 * command owns all slots of its keys while it runs, so two commands on one key run one after the
 * other, in the order in which they asked.
 *
 * <p>A slot is a number: free, owned, or owned and wanted by others, who then stand in the slot's
 * queue. Taking and giving back a slot that nobody else wants is one compare-and-set each; no
 * reference is stored, so the collector's barriers stay out of it. A slot becomes wanted, and its
 * queue shorter, only under the queue's lock, and never while the slot is free.
 *
 * <p>Slots are acquired in ascending order, so there is no deadlock. A command that finds a slot
 * taken queues there and stops; the thread that releases that slot hands it over and goes on
 * acquiring the rest in the waiter's name. The waiter is therefore woken once, by whoever gives it
 * its last slot, and never for nothing.
 *
 * <p>Threads: any; nothing blocks. Invariants: each slot has at most one owner; every hold that
 * {@link #acquire} answered false for is woken exactly once, provided that owners release.
 */
public final class Latches {
  /** Bound on the number of slots. */
  public static final int MAX_SLOTS = 1 << 24;

  private static final int FREE = 0;
  private static final int OWNED = 1;
  private static final int WANTED = 2;

  private final AtomicIntegerArray slots;

  /** Who waits for a slot, in order; an entry exists exactly for the slots that are wanted. */
  private final ConcurrentHashMap<Integer, ArrayDeque<LatchHold>> queues =
      new ConcurrentHashMap<>();

  private final int mask;

  /**
   * @param minSlots least number of slots, rounded up to a power of two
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
   * @param onAcquired run once, by the releasing thread, if {@link #acquire} answers false: should
   *     only pass the command on
   */
  public LatchHold prepare(List<byte[]> keys, Runnable onAcquired) {
    return LatchHold.of(keys, mask, onAcquired);
  }

  /** Whether all latches are held now; if not, the hold's callback says when they are. */
  public boolean acquire(LatchHold hold) {
    while (!hold.complete()) {
      if (!acquireSlot(hold.nextSlot(), hold)) {
        return false;
      }
      hold.gotSlot();
    }
    return true;
  }

  /** Gives back all latches of a hold that is complete, and wakes who has got all of theirs. */
  public void release(LatchHold hold) {
    ArrayDeque<LatchHold> ready = null;
    for (int slot : hold.slots()) {
      LatchHold next = releaseSlot(slot);
      if (next == null) {
        continue;
      }
      next.gotSlot();
      if (acquire(next)) {
        if (ready == null) {
          ready = new ArrayDeque<>(2);
        }
        ready.add(next);
      }
    }
    if (ready != null) {
      ready.forEach(LatchHold::acquired);
    }
  }

  private boolean acquireSlot(int slot, LatchHold hold) {
    while (!slots.compareAndSet(slot, FREE, OWNED)) {
      if (enqueue(slot, hold)) {
        return false;
      }
      Thread.onSpinWait();
    }
    return true;
  }

  /** False when the slot has become free meanwhile. */
  private boolean enqueue(int slot, LatchHold hold) {
    return queues.compute(
            slot,
            (wanted, queue) -> {
              if (queue == null) {
                if (!markWanted(slot)) {
                  return null;
                }
                queue = new ArrayDeque<>(4);
              }
              queue.add(hold);
              return queue;
            })
        != null;
  }

  private boolean markWanted(int slot) {
    return slots.compareAndSet(slot, OWNED, WANTED);
  }

  /** The slot's next owner, null when nobody wants it. */
  private @Nullable LatchHold releaseSlot(int slot) {
    if (slots.compareAndSet(slot, OWNED, FREE)) {
      return null;
    }
    LatchHold[] next = new LatchHold[1];
    queues.computeIfPresent(
        slot,
        (wanted, queue) -> {
          next[0] = queue.poll();
          if (!queue.isEmpty()) {
            return queue;
          }
          slots.set(slot, OWNED);
          return null;
        });
    if (next[0] == null) {
      throw new IllegalStateException(
          "latch slot " + slot + " released by a command that does not hold it");
    }
    return next[0];
  }
}
