package io.rutile.server.node;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.rutile.base.thread.Fatal;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.GetResponse;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.server.config.LiveConfig;
import io.rutile.server.config.Machine;
import io.rutile.server.config.TikvConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Several stores with real sockets and files, under one fake PD. */
final class StoreGroup implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  final OneMemberPd pd;
  private final List<StoreNode> nodes = new ArrayList<>();
  private final Map<Long, ManagedChannel> channels = new HashMap<>();

  /**
   * Starts the stores, and replicates the first region to all of them.
   *
   * @param items overrides of the small-machine settings
   */
  StoreGroup(Path directory, int stores, Map<String, String> items) throws Exception {
    this(items, directory, stores);
    for (StoreNode node : nodes) {
      addPeer(pd.anyRegion().getId(), node.storeId());
    }
  }

  private StoreGroup(Map<String, String> items, Path directory, int stores) throws Exception {
    pd = new OneMemberPd(81);
    Fatal fatal =
        (reason, cause) -> {
          throw new AssertionError(reason, cause);
        };
    for (int i = 0; i < stores; i++) {
      Map<String, String> all = TikvConfig.sharedMachine();
      all.put("server.addr", "127.0.0.1:0");
      all.put("server.status-addr", "127.0.0.1:0");
      all.put("storage.data-dir", directory.resolve("store" + i).toString());
      all.put("pd.endpoints", pd.endpoint());
      all.put("log-backup.enable", "false"); // the fake PD cannot store log backup tasks
      all.put("raftstore.raft-base-tick-interval", "100ms");
      all.put("raftstore.pd-heartbeat-tick-interval", "500ms");
      all.put("raftstore.raft-store-max-leader-lease", "800ms");
      all.putAll(items);
      TikvConfig config = TikvConfig.load(null, all, Machine.current());
      StoreNode node = StoreNode.start(new LiveConfig(config, null, level -> {}), fatal);
      nodes.add(node);
      channels.put(
          node.storeId(), NettyChannelBuilder.forTarget(node.address()).usePlaintext().build());
    }
    await().atMost(TIMEOUT).until(() -> !pd.regions.isEmpty());
  }

  /**
   * Starts the stores without replicating the first region, so only the first store has a replica.
   */
  static StoreGroup unreplicated(Path directory, int stores, Map<String, String> items)
      throws Exception {
    return new StoreGroup(items, directory, stores);
  }

  void addPeer(long regionId, long storeId) {
    if (hasPeer(regionId, storeId)) {
      return;
    }
    long peerId = pd.allocId();
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(300))
        .until(() -> {
          pd.sendOperator(
              regionId,
              RegionHeartbeatResponse.newBuilder()
                  .setChangePeer(
                      ChangePeer.newBuilder()
                          .setChangeType(ConfChangeType.AddNode)
                          .setPeer(Peer.newBuilder().setId(peerId).setStoreId(storeId))));
          return hasPeer(regionId, storeId);
        });
  }

  private boolean hasPeer(long regionId, long storeId) {
    return pd.regions.get(regionId).getRegion().getPeersList().stream()
        .anyMatch(peer -> peer.getStoreId() == storeId);
  }

  List<StoreNode> nodes() {
    return nodes;
  }

  /**
   * Returns the latest heartbeat of the region that holds an encoded key. Waits if there is none
   * yet, as after a split.
   */
  RegionHeartbeatRequest regionOf(byte[] key) {
    return await()
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> pd.regionOf(key), report -> report.getRegion().getPeersCount() > 0);
  }

  long leaderStore(byte[] key) {
    return regionOf(key).getLeader().getStoreId();
  }

  /** A store that does not lead the region of {@code key}. */
  long followerStore(byte[] key) {
    return nodes.stream()
        .map(StoreNode::storeId)
        .filter(store -> store != leaderStore(key))
        .findFirst()
        .orElseThrow();
  }

  void transferLeader(byte[] key, long storeId) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(300))
        .until(() -> {
          RegionHeartbeatRequest region = regionOf(key);
          if (region.getLeader().getStoreId() == storeId) {
            return true;
          }
          pd.sendOperator(
              region.getRegion().getId(),
              RegionHeartbeatResponse.newBuilder()
                  .setTransferLeader(
                      TransferLeader.newBuilder().setPeer(peerOn(region.getRegion(), storeId))));
          return false;
        });
  }

  static Peer peerOn(Region region, long storeId) {
    return region.getPeersList().stream()
        .filter(peer -> peer.getStoreId() == storeId)
        .findFirst()
        .orElseThrow();
  }

  TikvGrpc.TikvBlockingStub tikv(long storeId) {
    return TikvGrpc.newBlockingStub(channel(storeId));
  }

  ManagedChannel channel(long storeId) {
    return channels.get(storeId);
  }

  /** The context of the region of {@code key} for its peer on that store. */
  Context.Builder context(byte[] key, long storeId) {
    Region region = regionOf(key).getRegion();
    return Context.newBuilder()
        .setRegionId(region.getId())
        .setRegionEpoch(region.getRegionEpoch())
        .setPeer(peerOn(region, storeId));
  }

  Context.Builder leader(byte[] key) {
    return context(key, leaderStore(key));
  }

  /** Prewrites one key and returns the start_ts; the lock remains until {@link #commit}. */
  long prewrite(byte[] key, String value) {
    return prewrite(
        Mutation.newBuilder()
            .setOp(Op.Put)
            .setKey(ByteString.copyFrom(key))
            .setValue(ByteString.copyFromUtf8(value))
            .build());
  }

  long delete(byte[] key) {
    Mutation deletion =
        Mutation.newBuilder().setOp(Op.Del).setKey(ByteString.copyFrom(key)).build();
    return commit(key, prewrite(deletion));
  }

  private long prewrite(Mutation mutation) {
    byte[] key = mutation.getKey().toByteArray();
    long start = pd.timestamp();
    PrewriteRequest request =
        PrewriteRequest.newBuilder()
            .setContext(leader(key))
            .addMutations(mutation)
            .setPrimaryLock(ByteString.copyFrom(key))
            .setStartVersion(start)
            .setLockTtl(60_000)
            .build();
    var response = tikv(leaderStore(key)).kvPrewrite(request);
    if (response.hasRegionError() || response.getErrorsCount() > 0) {
      throw new AssertionError(response.toString());
    }
    return start;
  }

  long commit(byte[] key, long start) {
    long commit = pd.timestamp();
    CommitRequest request =
        CommitRequest.newBuilder()
            .setContext(leader(key))
            .addKeys(ByteString.copyFrom(key))
            .setStartVersion(start)
            .setCommitVersion(commit)
            .build();
    var response = tikv(leaderStore(key)).kvCommit(request);
    if (response.hasRegionError() || response.hasError()) {
      throw new AssertionError(response.toString());
    }
    return commit;
  }

  GetResponse get(Context.Builder context, byte[] key, long version) {
    Context built = context.build();
    return tikv(built.getPeer().getStoreId())
        .kvGet(
            GetRequest.newBuilder()
                .setContext(built)
                .setKey(ByteString.copyFrom(key))
                .setVersion(version)
                .build());
  }

  @Override
  public void close() throws Exception {
    channels.values().forEach(ManagedChannel::shutdownNow);
    nodes.forEach(StoreNode::close);
    pd.close();
  }
}
