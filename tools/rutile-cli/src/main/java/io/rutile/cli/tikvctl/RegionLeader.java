package io.rutile.cli.tikvctl;

import io.rutile.client.debug.DebugClient;
import io.rutile.client.internal.route.Route;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelPool;
import org.jspecify.annotations.Nullable;

/**
 * The location of a region's leader.
 *
 * @param context the context for requests to it
 */
record RegionLeader(long clusterId, Store leaderStore, Context context) {
  /**
   * Looks up the leader in PD. Returns null if the region has none.
   *
   * @throws TikvCtlException if the region does not exist
   */
  static @Nullable RegionLeader find(PdClient pd, long region) {
    RegionInfo info = region(pd, region);
    Peer leader = info.leader();
    if (leader == null) {
      return null;
    }
    return new RegionLeader(
        pd.clusterId(),
        pd.getStore(leader.getStoreId()).join(),
        Route.contextOf(info.region(), leader));
  }

  /**
   * @throws TikvCtlException if the region does not exist
   */
  static RegionInfo region(PdClient pd, long id) {
    return pd.getRegionById(id)
        .join()
        .orElseThrow(() -> new TikvCtlException("PD has no region " + id));
  }

  DebugClient store(ChannelPool channels) {
    return new DebugClient(channels, clusterId, leaderStore);
  }
}
