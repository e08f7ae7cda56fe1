package io.rutile.engine.api;

import java.util.function.Supplier;

/**
 * A scope in which the calling thread reads only memtables and the block cache. A lookup or cursor
 * move that needs file I/O, or that would skip many deleted entries, throws {@link
 * IncompleteReadException}.
 *
 * <p>The restriction is per thread, not per snapshot, so it applies to every reader that the thread
 * uses. Cursors are opened and closed within the scope.
 */
public final class CacheOnlyReads {
  private static final ScopedValue<CacheOnlyReads> CURRENT = ScopedValue.newInstance();

  private boolean abandoned;

  private CacheOnlyReads() {}

  /**
   * Runs {@code read} in a cache-only scope.
   *
   * @throws IncompleteReadException if the read was abandoned, even if {@code read} caught that
   *     exception and then returned a result or threw another exception
   */
  public static <T> T call(Supplier<T> read) {
    CacheOnlyReads scope = new CacheOnlyReads();
    try {
      T result = ScopedValue.where(CURRENT, scope).call(read::get);
      if (!scope.abandoned) {
        return result;
      }
    } catch (RuntimeException e) {
      if (!scope.abandoned) {
        throw e;
      }
    }
    throw new IncompleteReadException();
  }

  public static boolean isActive() {
    return CURRENT.isBound();
  }

  /** Abandons the current scope's read, and returns the exception to throw. */
  public static IncompleteReadException abandon() {
    CURRENT.get().abandoned = true;
    return new IncompleteReadException();
  }
}
