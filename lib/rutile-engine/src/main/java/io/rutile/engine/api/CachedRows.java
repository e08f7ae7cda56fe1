package io.rutile.engine.api;

import org.jspecify.annotations.Nullable;

/**
 * The read side of an engine's row cache, which {@link EngineSnapshot#offerToRowCache} fills.
 * Thread-safe.
 */
public interface CachedRows {
  /** The row's current version, or null if it is not cached. The key has no data prefix. */
  @Nullable CachedRow find(Cf cf, byte[] key);

  long sizeBytes();
}
