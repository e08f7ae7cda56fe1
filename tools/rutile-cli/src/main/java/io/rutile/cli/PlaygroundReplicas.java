package io.rutile.cli;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.client.pd.GrpcPdClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** A new cluster begins with one replica; any store may be killed only once there are three. */
final class PlaygroundReplicas {
  static final int REPLICAS = 3;

  private static final Duration PATIENCE = Duration.ofSeconds(30);
  private static final Duration PAUSE = Duration.ofMillis(50);

  private PlaygroundReplicas() {}

  /** Waits until every region has its voters; false when that takes too long. */
  static boolean await(List<String> pdEndpoints, Clock clock) {
    long deadline = clock.monotonicNanos() + PATIENCE.toNanos();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
        PdClient pd = GrpcPdClient.connect(channels, pdEndpoints, clock, PATIENCE)) {
      while (clock.monotonicNanos() - deadline < 0) {
        List<RegionInfo> regions = PdClient.await(pd.scanRegions(Bytes.EMPTY, Bytes.EMPTY, 0));
        if (!regions.isEmpty() && regions.stream().allMatch(PlaygroundReplicas::isReplicated)) {
          return true;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
      return false;
    }
  }

  private static boolean isReplicated(RegionInfo info) {
    return info.region().getPeersList().stream()
            .filter(peer -> peer.getRole() == PeerRole.Voter)
            .count()
        >= REPLICAS;
  }
}
