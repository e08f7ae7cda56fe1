package io.rutile.txn.gc;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;

/** The regions of which this store has a peer now, in any order. */
@FunctionalInterface
public interface LocalRegions {
  List<LocalRegion> all();

  /**
   * @param start encoded first key
   * @param end encoded end, empty for no bound
   * @param dataIndex versions what is replicated of its data
   */
  record LocalRegion(long id, byte[] start, byte[] end, long dataIndex, Turn turn) {
    /** A region without other replicas. */
    public LocalRegion(long id, byte[] start, byte[] end, long dataIndex) {
      this(id, start, end, dataIndex, Turn.ALWAYS);
    }

    public static LocalRegion of(Region region, long storeId, long dataIndex) {
      int before = 0;
      for (Peer peer : region.getPeersList()) {
        before += peer.getStoreId() < storeId ? 1 : 0;
      }
      return new LocalRegion(
          region.getId(),
          region.getStartKey().toByteArray(),
          region.getEndKey().toByteArray(),
          dataIndex,
          new Turn(before, region.getPeersCount()));
    }
  }

  /** This store's place among a region's replicas, which take turns at compacting it. */
  record Turn(int index, int count) {
    static final Turn ALWAYS = new Turn(0, 1);
  }
}
