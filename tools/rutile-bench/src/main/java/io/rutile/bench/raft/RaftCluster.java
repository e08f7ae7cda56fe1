package io.rutile.bench.raft;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.RegionContext;
import io.rutile.region.WriteBatchData;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import io.rutile.rpc.netty.EventLoops;
import io.rutile.store.Store;
import io.rutile.store.settings.RaftstoreConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/** In-process stores that each hold every region, with leaders spread evenly. Not thread-safe. */
final class RaftCluster implements AutoCloseable {
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(3);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int MAX_SPLIT_KEYS = 96;

  /** The overhead of a log entry beyond its value. */
  private static final int OVERHEAD_BYTES = 40;

  /** A region, its leader's store, and a key prefix within it. */
  private record Target(RegionContext context, Store store, byte[] keyPrefix) {}

  private final Clock clock = Clock.system();
  private final BenchPd pd = new BenchPd(clock);
  private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);
  private final EventLoops loops = EventLoops.create("bench-rpc", 2);
  private final List<BenchStore> stores = new ArrayList<>();

  RaftCluster(Path directory, int count, StateMachine machine, RaftstoreConfig config)
      throws IOException {
    for (int i = 0; i < count; i++) {
      stores.add(
          new BenchStore(directory.resolve("store-" + i), pd, channels, loops, machine, config));
    }
  }

  /** Creates the regions, and assigns their leaders to the stores round-robin. */
  void populate(int regions) {
    await("the first leader election", () -> pd.heartbeats().size() == 1);
    long first = pd.heartbeats().getFirst().getRegion().getId();
    for (BenchStore store : stores) {
      long storeId = store.store().storeId();
      if (peerOn(first, storeId) == null) {
        addPeer(first, storeId);
      }
    }
    for (int created = 1; created < regions; created += MAX_SPLIT_KEYS) {
      split(created, Math.min(regions, created + MAX_SPLIT_KEYS));
    }
    await("heartbeats from all regions", () -> pd.heartbeats().size() == regions);
    spreadLeaders();
  }

  private void addPeer(long region, long storeId) {
    Peer learner =
        Peer.newBuilder().setId(pd.allocId()).setStoreId(storeId).setRole(PeerRole.Learner).build();
    changePeer(
        region, ConfChangeType.AddLearnerNode, learner, () -> peerOn(region, storeId) != null);
    await("the data on store " + storeId, () -> heartbeat(region).getPendingPeersCount() == 0);
    changePeer(
        region,
        ConfChangeType.AddNode,
        learner,
        () -> {
          Peer peer = peerOn(region, storeId);
          return peer != null && peer.getRole() == PeerRole.Voter;
        });
  }

  private void changePeer(long region, ConfChangeType type, Peer peer, BooleanSupplier done) {
    await(
        "a conf change",
        () -> {
          if (done.getAsBoolean()) {
            return true;
          }
          pd.sendOperatorStep(
              region,
              RegionHeartbeatResponse.newBuilder()
                  .setChangePeer(ChangePeer.newBuilder().setChangeType(type).setPeer(peer)));
          pause(10 * POLL_NANOS);
          return done.getAsBoolean();
        });
  }

  private RegionHeartbeatRequest heartbeat(long region) {
    RegionHeartbeatRequest found = pd.heartbeat(region);
    if (found == null) {
      throw new IllegalStateException("no leader for region " + region);
    }
    return found;
  }

  private @Nullable Peer peerOn(long region, long storeId) {
    for (Peer peer : heartbeat(region).getRegion().getPeersList()) {
      if (peer.getStoreId() == storeId) {
        return peer;
      }
    }
    return null;
  }

  private static byte[] key(int region) {
    return ByteBuffer.allocate(4).putInt(region).array();
  }

  private void split(int from, int to) {
    List<byte[]> keys = new ArrayList<>();
    for (int i = from; i < to; i++) {
      keys.add(key(i));
    }
    await(
        "a split",
        () -> {
          RegionHeartbeatRequest last = pd.locate(key(to));
          if (last == null) {
            return false;
          }
          CompletableFuture<List<Region>> done =
              storeOf(last.getLeader())
                  .splitRegion(last.getRegion().getId(), last.getRegion().getRegionEpoch(), keys)
                  .toCompletableFuture();
          return done.handle((newRegions, failure) -> failure == null).join();
        });
    await("the regions of a split", () -> pd.heartbeats().size() >= to);
  }

  private Store storeOf(Peer peer) {
    for (BenchStore store : stores) {
      if (store.store().storeId() == peer.getStoreId()) {
        return store.store();
      }
    }
    throw new IllegalStateException("no store " + peer.getStoreId());
  }

  private void spreadLeaders() {
    Map<Long, Long> targetLeaders = new HashMap<>();
    List<RegionHeartbeatRequest> regions = pd.heartbeats();
    for (int i = 0; i < regions.size(); i++) {
      long id = regions.get(i).getRegion().getId();
      targetLeaders.put(id, stores.get(i % stores.size()).store().storeId());
    }
    await(
        "leaders on all stores",
        () -> {
          targetLeaders
              .entrySet()
              .removeIf(
                  entry -> heartbeat(entry.getKey()).getLeader().getStoreId() == entry.getValue());
          targetLeaders.forEach((id, storeId) ->
              pd.sendOperatorStep(
                  id,
                  RegionHeartbeatResponse.newBuilder()
                      .setTransferLeader(
                          TransferLeader.newBuilder().setPeer(peerOn(id, storeId)))));
          pause(targetLeaders.isEmpty() ? 0 : 10 * POLL_NANOS);
          return targetLeaders.isEmpty();
        });
  }

  /**
   * Returns the writes for {@link RaftLoad}: puts of new keys, round-robin over the regions.
   *
   * @param entryBytes the size of a write in the log
   */
  LongFunction<CompletableFuture<Applied>> writes(int entryBytes) {
    List<Target> targets = targets();
    byte[] value = new byte[Math.max(1, entryBytes - OVERHEAD_BYTES)];
    return number -> {
      Target target = targets.get((int) (number % targets.size()));
      byte[] key =
          ByteBuffer.allocate(target.keyPrefix().length + Long.BYTES)
              .put(target.keyPrefix())
              .putLong(number)
              .array();
      return target
          .store()
          .propose(
              target.context(), WriteBatchData.of(List.of(new Modify.Put(Cf.DEFAULT, key, value))))
          .toCompletableFuture();
    };
  }

  private List<Target> targets() {
    List<Target> targets = new ArrayList<>();
    for (RegionHeartbeatRequest report : pd.heartbeats()) {
      byte[] start = report.getRegion().getStartKey().toByteArray();
      targets.add(
          new Target(
              RegionContext.of(
                  Context.newBuilder()
                      .setRegionId(report.getRegion().getId())
                      .setRegionEpoch(report.getRegion().getRegionEpoch())
                      .setPeer(report.getLeader())
                      .build()),
              storeOf(report.getLeader()),
              start.length == 0 ? key(0) : start));
    }
    return targets;
  }

  void awaitHibernation() {
    await(
        "hibernation",
        () ->
            stores.stream()
                .allMatch(store ->
                    store.store().regions().stream().allMatch(region -> region.hibernating())));
  }

  private void pause(long nanos) {
    clock.awaitMonotonic(clock.monotonicNanos() + nanos);
  }

  private void await(String description, BooleanSupplier condition) {
    long end = clock.monotonicNanos() + TIMEOUT_NANOS;
    while (!condition.getAsBoolean()) {
      if (clock.monotonicNanos() - end > 0) {
        throw new IllegalStateException("timed out waiting for " + description);
      }
      pause(POLL_NANOS);
    }
  }

  @Override
  public void close() {
    stores.forEach(BenchStore::close);
    channels.close();
    loops.close();
  }
}
