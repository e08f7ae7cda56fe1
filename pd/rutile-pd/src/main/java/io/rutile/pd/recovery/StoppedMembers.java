package io.rutile.pd.recovery;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Peer;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Removes the peers that an unsafe recovery has stopped from the regions that kept working without
 * them. The checkers would not remove them, since their stores are up. Guarded by the lock of
 * {@link UnsafeRecovery}.
 */
final class StoppedMembers {
  private final RecoveryCluster cluster;
  private final Map<Peer, Long> regionIds = new LinkedHashMap<>();

  StoppedMembers(RecoveryCluster cluster) {
    this.cluster = cluster;
  }

  void add(RangeSurvey survey) {
    regionIds.putAll(survey.stoppedMembers());
  }

  /** Retries each outstanding removal. Called while no recovery is running. */
  void retryRemovals() {
    regionIds
        .entrySet()
        .removeIf(member -> {
          RegionInfo region = cluster.image().regions().region(member.getValue());
          return region == null || region.peer(member.getKey().getId()) == null;
        });
    regionIds.forEach((peer, region) -> cluster.removePeer(region, peer));
  }
}
