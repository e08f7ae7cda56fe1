package io.rutile.bench.load;

import io.rutile.proto.errorpb.Error;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Routes requests by key. Thread-safe and non-blocking. */
interface Routes {
  /** Returns null if the key has to be {@linkplain #locate located} first. */
  @Nullable Destination lookup(byte[] key);

  /** Completes when {@link #lookup} is likely to have a route for the key. */
  CompletableFuture<?> locate(byte[] key);

  /** Handles a region error. Completes when a retry is due, and fails if none can succeed. */
  CompletableFuture<?> onRegionError(Destination destination, Error error);

  /** Records that a store did not respond. */
  void onUnreachable(Destination destination);
}
