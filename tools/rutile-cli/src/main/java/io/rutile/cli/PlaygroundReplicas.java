package io.rutile.cli;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Queries the replication state of a playground. A new cluster starts with one replica per region,
 * and can survive the loss of any store only once every region has three.
 */
final class PlaygroundReplicas {
  static final int REPLICAS = 3;

  private static final int MAX_REGIONS_COUNTED = 1_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private PlaygroundReplicas() {}

  /** Waits until every region has three voters. Returns false on timeout. */
  static boolean await(List<String> pdEndpoints, Clock clock) {
    long deadline = clock.monotonicNanos() + TIMEOUT.toNanos();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdClient pd = GrpcPdClient.connect(channels, pdEndpoints, clock, TIMEOUT)) {
      while (clock.monotonicNanos() - deadline < 0) {
        List<RegionInfo> regions = PdClient.await(pd.scanRegions(Bytes.EMPTY, Bytes.EMPTY, 0));
        if (!regions.isEmpty() && regions.stream().allMatch(PlaygroundReplicas::isReplicated)) {
          return true;
        }
        LockSupport.parkNanos(POLL_INTERVAL.toNanos());
      }
      return false;
    }
  }

  /** Returns the store with the most leaders, if any. Killing it demonstrates a failover. */
  static Optional<Long> storeWithMostLeaders(List<String> pdEndpoints, Clock clock) {
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdClient pd = GrpcPdClient.connect(channels, pdEndpoints, clock, TIMEOUT)) {
      return PdClient.await(pd.scanRegions(Bytes.EMPTY, Bytes.EMPTY, MAX_REGIONS_COUNTED)).stream()
          .map(RegionInfo::leader)
          .filter(leader -> leader != null && leader.getStoreId() != 0)
          .collect(Collectors.groupingBy(Peer::getStoreId, Collectors.counting()))
          .entrySet()
          .stream()
          .max(Map.Entry.comparingByValue())
          .map(Map.Entry::getKey);
    }
  }

  private static boolean isReplicated(RegionInfo info) {
    return info.region().getPeersList().stream()
            .filter(peer -> peer.getRole() == PeerRole.Voter)
            .count()
        >= REPLICAS;
  }
}
