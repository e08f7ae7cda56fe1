package io.rutile.txn.gc;

import java.util.List;

/** The regions of which this store has a peer now, in any order. */
@FunctionalInterface
public interface LocalRegions {
  List<LocalRegion> all();

  /**
   * @param start encoded first key
   * @param end encoded end, empty for no bound
   * @param appliedIndex versions what is replicated of its data
   */
  record LocalRegion(long id, byte[] start, byte[] end, long appliedIndex) {}
}
