package io.rutile.store.apply;

import io.rutile.region.Applied;
import io.rutile.region.OldValue;
import io.rutile.region.RegionErrorException;
import io.rutile.region.WriteTimeline;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The writes that share one proposed entry, and their futures. Created by the store loop, passed to
 * the apply worker with the committed entry, and normally completed there.
 *
 * @param requests the number of client requests in the writes
 * @param unconditional whether the entry is certain to take effect once it is committed
 * @param oldValues the previous values of the changed keys, for CDC
 */
public record PendingWrite(
    long term,
    long index,
    WriteTimeline timeline,
    int requests,
    boolean unconditional,
    List<OldValue> oldValues,
    List<CompletableFuture<Applied>> waiters) {

  /** The monotonic time at which the entry was proposed. */
  public long proposedNanos() {
    return timeline.proposedNanos();
  }

  public void succeed(long engineWriteNanos) {
    timeline.onWritten(engineWriteNanos);
    Applied applied = new Applied(term, index, timeline);
    for (CompletableFuture<Applied> waiter : waiters) {
      waiter.complete(applied);
    }
  }

  public void fail(RegionErrorException error) {
    for (CompletableFuture<Applied> waiter : waiters) {
      waiter.completeExceptionally(error);
    }
  }
}
