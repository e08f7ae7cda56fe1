package io.rutile.client;

import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The reads that a {@link Transaction}, a {@link Snapshot} and {@link RawKv} have in common. Accept
 * this type in code that only reads.
 */
public interface KeyReader {
  /** Returns the value of a key, or nothing if the key does not exist. */
  Optional<Bytes> get(Bytes key);

  /** Like {@link #get}, without blocking. */
  CompletableFuture<Optional<Bytes>> getAsync(Bytes key);

  /**
   * Reads many keys, in parallel batches.
   *
   * @return the keys that exist and their values, in key order; unmodifiable
   */
  Map<Bytes, Bytes> getAll(Collection<Bytes> keys);

  /** Like {@link #getAll}, without blocking. */
  CompletableFuture<Map<Bytes, Bytes>> getAllAsync(Collection<Bytes> keys);

  /** Returns a lazy scan of a range, in ascending key order. Nothing is read until it is used. */
  Scan scan(Range range);
}
