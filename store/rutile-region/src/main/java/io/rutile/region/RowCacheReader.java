package io.rutile.region;

import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import org.jspecify.annotations.Nullable;

/**
 * Reads one region's rows from the row cache, each in its current state. Not a snapshot: two rows
 * may be of different moments. Used by one thread, which it never blocks and never makes wait for a
 * disk.
 *
 * <p>Raw rows are asked for by {@link Cf#DEFAULT} and the engine's key, transactional ones by
 * {@link Cf#WRITE} and the encoded key without a timestamp.
 */
public interface RowCacheReader {
  /** The newest state of a row; null when it is not at hand or lies outside the region. */
  @Nullable CachedRow find(Cf cf, byte[] encodedKey);

  /**
   * Whether what was found may be told: this peer may have lost the region meanwhile. Asked once,
   * after the last row; nothing that was found may be used before.
   */
  boolean confirm();
}
