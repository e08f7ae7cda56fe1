package io.rutile.txn.scheduler;

import io.rutile.txn.command.action.AcquiredLock;
import io.rutile.txn.command.action.ReleasedLock;
import java.util.List;

/**
 * Notified of acquired and released locks, while their keys' latches are still held. Must not block
 * or throw.
 */
public interface LockEvents {
  void onReleased(List<ReleasedLock> released);

  /** Called with new or refreshed locks, both pessimistic and prewritten. */
  void onAcquired(List<AcquiredLock> acquired);
}
