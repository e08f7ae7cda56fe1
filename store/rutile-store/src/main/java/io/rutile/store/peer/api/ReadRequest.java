package io.rutile.store.peer.api;

import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import java.util.concurrent.CompletableFuture;

/** A read that could not be served locally, and so goes through the store loop. */
public record ReadRequest(
    RegionContext context, ReadGuard guard, CompletableFuture<RegionSnapshot> done) {
  public void fail(RegionErrorException error) {
    done.completeExceptionally(error);
  }
}
