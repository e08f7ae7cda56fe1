package io.rutile.bench.load;

import io.rutile.proto.errorpb.Error;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Where the requests for a key go. Nothing here blocks, and any thread may call. */
interface Routes {
  /** Returns null if the key has to be {@linkplain #locate located} first. */
  @Nullable Destination of(byte[] key);

  /** Completes when {@link #of} is likely to know the key. */
  CompletableFuture<?> locate(byte[] key);

  /** Learns from a region error. Completes when a retry is due, and fails if none can succeed. */
  CompletableFuture<?> onRegionError(Destination destination, Error error);

  /** Learns that a store did not respond. */
  void onUnreachable(Destination destination);
}
