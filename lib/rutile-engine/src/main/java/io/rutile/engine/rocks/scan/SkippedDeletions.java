package io.rutile.engine.rocks.scan;

import io.rutile.engine.rocks.ffi.PerfContext;

/**
 * How many tombstones the calling thread's iterators have skipped. That count is the only way an
 * iterator reveals a tombstone, so a merge of iterators reads it before and after each move.
 */
final class SkippedDeletions {
  private SkippedDeletions() {}

  /**
   * Returns the calling thread's count.
   *
   * @throws FallbackException on a virtual thread, which has no counter of its own
   */
  static long count() {
    if (Thread.currentThread().isVirtual()) {
      throw new FallbackException("the scan runs on a virtual thread");
    }
    return PerfContext.deletionsSkipped();
  }
}
