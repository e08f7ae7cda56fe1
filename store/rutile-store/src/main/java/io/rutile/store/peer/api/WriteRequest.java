package io.rutile.store.peer.api;

import io.rutile.region.Applied;
import io.rutile.region.OldValue;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.WriteBatchData.DiskFull;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * An encoded write for a region's peer.
 *
 * @param flags the command header's flags, as TiKV numbers them
 * @param requests the encoded {@code requests} fields of a command
 * @param count the number of client requests that the write combines
 * @param oldValues the previous values of the written keys, for CDC
 * @param needsOwnEntry whether the write must not share a Raft entry with other writes
 * @param onProposed runs on the store loop once the write is in the log
 */
public record WriteRequest(
    RegionContext context,
    DiskFull diskFull,
    long flags,
    byte[] requests,
    int count,
    List<OldValue> oldValues,
    boolean needsOwnEntry,
    long arrivedNanos,
    Runnable onProposed,
    CompletableFuture<Applied> done) {
  public void fail(RegionErrorException error) {
    done.completeExceptionally(error);
  }
}
