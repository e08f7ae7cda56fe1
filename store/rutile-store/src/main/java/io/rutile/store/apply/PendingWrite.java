package io.rutile.store.apply;

import io.rutile.region.Applied;
import io.rutile.region.RegionErrorException;
import io.rutile.region.ValueBefore;
import io.rutile.region.WriteTimeline;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The writes that share one proposed entry, and who waits for them. Made by the store loop, passed
 * on to the apply worker with the committed entry, completed there.
 *
 * @param requests of clients that the writes carry out
 * @param unconditional whether the entry takes effect for certain once it is committed
 * @param before what keys had that the writes begin to change
 */
public record PendingWrite(
    long term,
    long index,
    WriteTimeline timeline,
    int requests,
    boolean unconditional,
    List<ValueBefore> before,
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
