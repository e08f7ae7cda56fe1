package io.rutile.region;

import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import org.jspecify.annotations.Nullable;

/**
 * Reads the current rows of one region from the row cache. This is not a snapshot: two rows may
 * reflect different points in time. Used by one thread; never blocks or touches the disk.
 *
 * <p>Raw rows are looked up by {@link Cf#DEFAULT} and the engine's key, transactional rows by
 * {@link Cf#WRITE} and the encoded key without a timestamp.
 */
public interface RowCacheReader {
  /** The latest state of a row; null if it is not cached or is outside the region. */
  @Nullable CachedRow find(Cf cf, byte[] encodedKey);

  /**
   * Whether the results of {@link #find} are valid. They are not if this peer has lost its lease in
   * the meantime. Call once, after the last lookup and before using any result.
   */
  boolean validate();
}
