package io.rutile.txn.gc;

import io.rutile.proto.metapb.Region;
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
  record LocalRegion(long id, byte[] start, byte[] end, long appliedIndex, Turn turn) {
    /** A region without other replicas. */
    public LocalRegion(long id, byte[] start, byte[] end, long appliedIndex) {
      this(id, start, end, appliedIndex, Turn.ALWAYS);
    }

    public static LocalRegion of(Region region, long storeId, long appliedIndex) {
      long before =
          region.getPeersList().stream().filter(peer -> peer.getStoreId() < storeId).count();
      return new LocalRegion(
          region.getId(),
          region.getStartKey().toByteArray(),
          region.getEndKey().toByteArray(),
          appliedIndex,
          new Turn((int) before, region.getPeersCount()));
    }
  }

  /** This store's place among a region's replicas, which take turns at compacting it. */
  record Turn(int index, int count) {
    static final Turn ALWAYS = new Turn(0, 1);
  }
}
