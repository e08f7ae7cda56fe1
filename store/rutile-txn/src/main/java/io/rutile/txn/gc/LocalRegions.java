package io.rutile.txn.gc;

import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.util.List;

/** Lists the regions that currently have a peer on this store, in any order. */
@FunctionalInterface
public interface LocalRegions {
  List<LocalRegion> all();

  /**
   * A region with a peer on this store.
   *
   * @param start the encoded start key
   * @param end the encoded end key; empty for unbounded
   * @param dataIndex the version of the region's replicated data
   */
  record LocalRegion(long id, byte[] start, byte[] end, long dataIndex, TimeSlot slot) {
    /** A region without other replicas. */
    public LocalRegion(long id, byte[] start, byte[] end, long dataIndex) {
      this(id, start, end, dataIndex, TimeSlot.ALWAYS);
    }

    public static LocalRegion of(Region region, long storeId, long dataIndex) {
      int slotIndex = 0;
      for (Peer peer : region.getPeersList()) {
        slotIndex += peer.getStoreId() < storeId ? 1 : 0;
      }
      return new LocalRegion(
          region.getId(),
          region.getStartKey().toByteArray(),
          region.getEndKey().toByteArray(),
          dataIndex,
          new TimeSlot(slotIndex, region.getPeersCount()));
    }
  }

  /** This store's compaction time slot. A region has one slot for each replica. */
  record TimeSlot(int index, int count) {
    static final TimeSlot ALWAYS = new TimeSlot(0, 1);
  }
}
