package io.rutile.verify.cluster;

import io.rutile.engine.api.Cf;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.WriteBatchData;
import io.rutile.store.testing.SimCluster;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Helpers for scripted scenarios on a {@link SimCluster} whose PD schedules nothing by itself. */
final class ScriptedCluster {
  private final SimCluster cluster;
  private final long timeout;

  /**
   * @param timeout virtual nanoseconds that each step may take
   */
  ScriptedCluster(SimCluster cluster, long timeout) {
    this.cluster = cluster;
    this.timeout = timeout;
  }

  /** Gives the region of a key a voter on every store. */
  void replicate(byte[] key) {
    replicate(key, cluster.size());
  }

  /** Gives the region of a key voters on the first stores, and learners on the others. */
  void replicate(byte[] key, int voters) {
    await(() -> cluster.pd().locate(key) != null);
    for (int store = 0; store < cluster.size(); store++) {
      addPeer(key, cluster.storeId(store), store < voters);
    }
  }

  private void addPeer(byte[] key, long storeId, boolean voter) {
    Region region = cluster.pd().locate(key).getRegion();
    if (region.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == storeId)) {
      return;
    }
    Peer.Builder peer = Peer.newBuilder().setId(cluster.pd().allocId()).setStoreId(storeId);
    changePeer(key, ConfChangeType.AddLearnerNode, peer.setRole(PeerRole.Learner).build());
    await(() -> cluster.pd().locate(key).getPendingPeersCount() == 0);
    if (voter) {
      changePeer(key, ConfChangeType.AddNode, peer.setRole(PeerRole.Voter).build());
    }
  }

  private boolean hasPeer(byte[] key, Peer peer) {
    return cluster.pd().locate(key).getRegion().getPeersList().contains(peer);
  }

  /**
   * Resends the conf change until it takes effect, as PD does, since the leader may not be ready.
   */
  private void changePeer(byte[] key, ConfChangeType type, Peer peer) {
    long end = cluster.clock().monotonicNanos() + timeout;
    while (!hasPeer(key, peer) && cluster.clock().monotonicNanos() < end) {
      cluster
          .pd()
          .sendOperator(
              cluster.pd().locate(key).getRegion().getId(),
              RegionHeartbeatResponse.newBuilder()
                  .setChangePeer(ChangePeer.newBuilder().setChangeType(type).setPeer(peer)));
      cluster.runUntil(() -> hasPeer(key, peer), SimWorld.SECOND);
    }
    await(() -> hasPeer(key, peer));
  }

  void await(BooleanSupplier condition) {
    if (!cluster.runUntil(condition, timeout)) {
      throw new IllegalStateException("timed out waiting for a step of the scenario");
    }
  }

  private static RegionContext context(RegionHeartbeatRequest location) {
    return RegionContext.of(
        Context.newBuilder()
            .setRegionId(location.getRegion().getId())
            .setRegionEpoch(location.getRegion().getRegionEpoch())
            .setPeer(location.getLeader())
            .build());
  }

  CompletableFuture<?> read(int store, RegionHeartbeatRequest location) {
    return cluster.store(store).snapshot(context(location), ReadGuard.LEADER).toCompletableFuture();
  }

  CompletableFuture<?> write(int store, RegionHeartbeatRequest location, byte[] key) {
    return cluster
        .store(store)
        .propose(
            context(location), WriteBatchData.of(List.of(new Modify.Put(Cf.DEFAULT, key, key))))
        .toCompletableFuture();
  }
}
