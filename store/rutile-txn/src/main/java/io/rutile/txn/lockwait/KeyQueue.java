package io.rutile.txn.lockwait;

import io.rutile.txn.command.action.ReleasedLock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * The waiters for one key, the oldest transaction first. Guarded by the monitor of {@link
 * LockManager}.
 */
final class KeyQueue {
  private final TreeSet<Waiter> waiters =
      new TreeSet<>(
          Comparator.<Waiter, Long>comparing(w -> w.request.startTs(), Long::compareUnsigned)
              .thenComparingLong(w -> w.sequence));

  /** The latest release that woke a waiter, and its time. */
  ReleasedLock lastRelease;

  long lastWakeNanos;
  boolean delayedWakeUpScheduled;

  /** Whether a report of the key's new holder to the deadlock detector is scheduled. */
  boolean reportScheduled;

  long lastChangeNanos;

  KeyQueue(byte[] encodedKey) {
    lastRelease = new ReleasedLock(encodedKey, 0, 0);
  }

  void add(Waiter waiter) {
    waiters.add(waiter);
  }

  void remove(Waiter waiter) {
    waiters.remove(waiter);
  }

  int size() {
    return waiters.size();
  }

  boolean isEmpty() {
    return waiters.isEmpty();
  }

  List<Waiter> all() {
    return List.copyOf(waiters);
  }

  /**
   * Removes the first waiter and, if it wants a shared lock, the shared waiters directly after it.
   */
  List<Waiter> popHead() {
    List<Waiter> head = new ArrayList<>(1);
    Waiter first = waiters.pollFirst();
    while (first != null) {
      head.add(first);
      boolean more =
          first.request.shared() && !waiters.isEmpty() && waiters.first().request.shared();
      first = more ? waiters.pollFirst() : null;
    }
    return head;
  }

  /** Removes all waiters up to and including the first resumable one. */
  List<Waiter> popForDelayedWakeUp() {
    List<Waiter> woken = new ArrayList<>();
    Waiter next = waiters.pollFirst();
    while (next != null) {
      woken.add(next);
      next = next.request.resumable() ? null : waiters.pollFirst();
    }
    return woken;
  }
}
