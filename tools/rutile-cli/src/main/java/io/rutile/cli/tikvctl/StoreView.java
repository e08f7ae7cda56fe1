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
 * A store as the verbs see it that work on a running one as well as on the files of one that does
 * not run. Keys are those of the engine. Used by one thread.
 */
interface StoreView extends AutoCloseable {
  long clusterId();

  long storeId();

  APIVersion apiVersion();

  /** Ids of the regions that have a peer here. */
  List<Long> regions();

  /**
   * @throws TikvCtlException when nothing is known of the region
   */
  RegionRecords region(long id);

  /**
   * What the store's peer takes the region for, its bounds above all.
   *
   * @throws TikvCtlException when there is no peer and was none
   */
  default Region meta(long id) {
    RegionLocalState state = region(id).local();
    if (state == null) {
      throw TikvCtlException.noRegion(id);
    }
    return state.getRegion();
  }

  /** Approximate bytes of a region's data in one family. */
  long size(long regionId, Cf cf);

  byte @Nullable [] get(Cf cf, byte[] key);

  /** An entry of a region's log, null when the log does not hold it. */
  @Nullable Entry entry(long regionId, long index);

  /** How many rows and versions a range has, its bounds being such as regions have. */
  Map<String, String> properties(byte[] start, byte[] end);

  /**
   * Shows what transactions left under the keys of [from, to).
   *
   * @param to empty for the end of all data
   * @param limit most keys, 0 for all
   */
  void scan(byte[] from, byte[] to, long limit, BiConsumer<byte[], MvccInfo> visitor);

  void compact(CompactRequest range);

  @Override
  void close();
}
