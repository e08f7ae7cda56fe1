package io.rutile.store.peer.api;

import io.rutile.region.Applied;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.ValueBefore;
import io.rutile.region.WriteBatchData.DiskFull;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A write on its way to its region's peer, already encoded.
 *
 * @param flags of the command header, as TiKV numbers them
 * @param requests encoded {@code requests} fields of a command
 * @param count how many requests of clients it carries out
 * @param before what keys had that it begins to change
 * @param alone whether it shares its entry with no other write
 * @param arrivedNanos when it was asked for
 * @param onProposed run on the store loop once the write is in the log
 */
public record WriteRequest(
    RegionContext context,
    DiskFull diskFull,
    long flags,
    byte[] requests,
    int count,
    List<ValueBefore> before,
    boolean alone,
    long arrivedNanos,
    Runnable onProposed,
    CompletableFuture<Applied> done) {
  public void fail(RegionErrorException error) {
    done.completeExceptionally(error);
  }
}
