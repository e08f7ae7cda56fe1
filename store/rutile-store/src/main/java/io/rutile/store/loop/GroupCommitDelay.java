package io.rutile.store.loop;

import io.rutile.store.agent.Mailbox;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Delays the next Raft log sync until the store loops have picked up the result of the last sync.
 * When the loops are slower than the disk, each loop's appends would otherwise get a small sync of
 * their own. Immutable.
 */
final class GroupCommitDelay {
  static final GroupCommitDelay NONE = new GroupCommitDelay(List.of(), Long.MAX_VALUE);

  /**
   * The maximum delay that a slow loop causes the others, as a multiple of the last write's
   * duration.
   */
  private static final int MAX_DELAY_FACTOR = 2;

  private static final long MAX_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  private final List<? extends Mailbox<?>> loops;
  private final long[] offered;
  private final long deadlineNanos;

  private GroupCommitDelay(List<? extends Mailbox<?>> loops, long deadlineNanos) {
    this.loops = loops;
    this.offered = loops.stream().mapToLong(Mailbox::offeredCount).toArray();
    this.deadlineNanos = deadlineNanos;
  }

  /**
   * Starts the delay that follows a write.
   *
   * @param loops the mailboxes that have just been sent the write's result
   */
  static GroupCommitDelay after(
      long beganNanos, long endedNanos, List<? extends Mailbox<?>> loops) {
    return new GroupCommitDelay(
        loops,
        endedNanos + Math.min(MAX_DELAY_FACTOR * (endedNanos - beganNanos), MAX_DELAY_NANOS));
  }

  boolean haveLoopsPolled() {
    for (int i = 0; i < offered.length; i++) {
      if (loops.get(i).polledCount() < offered[i]) {
        return false;
      }
    }
    return true;
  }

  long deadlineNanos() {
    return deadlineNanos;
  }
}
