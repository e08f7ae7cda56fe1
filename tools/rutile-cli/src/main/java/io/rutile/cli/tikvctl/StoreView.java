package io.rutile.cli.tikvctl;

import io.rutile.engine.api.Cf;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.repair.RegionRecords;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A view of a running or stopped store, for subcommands that work on both. Keys are engine keys.
 * Not thread-safe.
 */
interface StoreView extends AutoCloseable {
  long clusterId();

  long storeId();

  APIVersion apiVersion();

  /**
   * Returns the IDs of the regions that have a peer on this store, or on a stopped one a tombstone.
   */
  List<Long> regions();

  /**
   * @throws TikvCtlException if the store has no record of the region
   */
  RegionRecords region(long id);

  /**
   * Returns the region's metadata according to this store's peer.
   *
   * @throws TikvCtlException if the store has neither a peer nor a tombstone for it
   */
  default Region meta(long id) {
    RegionLocalState state = region(id).local();
    if (state == null) {
      throw TikvCtlException.regionNotFound(id);
    }
    return state.getRegion();
  }

  /** Returns the approximate size in bytes of a region's data in one CF. */
  long size(long regionId, Cf cf);

  byte @Nullable [] get(Cf cf, byte[] key);

  /** Returns an entry of a region's Raft log, or null if it is not in the log. */
  @Nullable Entry entry(long regionId, long index);

  /** Returns the MVCC properties of a range whose bounds are encoded like region boundaries. */
  Map<String, String> properties(byte[] start, byte[] end);

  /**
   * Visits the MVCC records of the keys in [from, to).
   *
   * @param to empty for no upper bound
   * @param limit the maximum number of keys, or 0 for no limit
   */
  void scan(byte[] from, byte[] to, long limit, BiConsumer<byte[], MvccInfo> visitor);

  void compact(CompactRequest range);

  @Override
  void close();
}
