package io.rutile.bench.raft;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.pdpb.SplitReason;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreHeartbeatResponse;
import io.rutile.proto.replicationmodepb.ReplicationStatus;
import io.rutile.store.pd.PdGateway;
import io.rutile.store.region.Epochs;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A fake PD for the replication benchmark, whose regions split but never merge. It responds at once
 * and schedules nothing by itself. Thread-safe.
 */
final class BenchPd {
  private final Clock clock;
  private final AtomicLong lastId = new AtomicLong();
  private final AtomicLong lastTs = new AtomicLong();
  private final AtomicBoolean bootstrapped = new AtomicBoolean();
  private final Map<Long, Store> stores = new ConcurrentSkipListMap<>();
  private final Map<Long, RegionHeartbeatRequest> heartbeats = new ConcurrentSkipListMap<>();
  private final Map<Long, Consumer<RegionHeartbeatResponse>> streams =
      new ConcurrentSkipListMap<>();

  BenchPd(Clock clock) {
    this.clock = clock;
  }

  /** Returns a connection for one store. */
  PdGateway gateway() {
    return new Gateway();
  }

  long allocId() {
    return lastId.incrementAndGet();
  }

  /** Returns the latest heartbeat of a region. */
  @Nullable RegionHeartbeatRequest heartbeat(long regionId) {
    return heartbeats.get(regionId);
  }

  /** Returns the latest heartbeats of all regions, ordered by region ID. */
  List<RegionHeartbeatRequest> heartbeats() {
    return List.copyOf(heartbeats.values());
  }

  /** Returns the latest heartbeat of the region that holds a key. */
  @Nullable RegionHeartbeatRequest locate(byte[] key) {
    return heartbeats.values().stream()
        .filter(heartbeat ->
            Bytes.inRange(
                key,
                heartbeat.getRegion().getStartKey().toByteArray(),
                heartbeat.getRegion().getEndKey().toByteArray()))
        .findAny()
        .orElse(null);
  }

  /** Sends an operator step to the region's leader. */
  void sendOperatorStep(long regionId, RegionHeartbeatResponse.Builder step) {
    RegionHeartbeatRequest heartbeat = Objects.requireNonNull(heartbeats.get(regionId));
    step.setRegionId(regionId)
        .setRegionEpoch(heartbeat.getRegion().getRegionEpoch())
        .setTargetPeer(heartbeat.getLeader());
    Objects.requireNonNull(streams.get(heartbeat.getLeader().getStoreId())).accept(step.build());
  }

  private static RegionHeartbeatRequest newer(
      RegionHeartbeatRequest known, RegionHeartbeatRequest next) {
    boolean stale =
        known.getTerm() > next.getTerm()
            || Epochs.isStale(
                next.getRegion().getRegionEpoch(), known.getRegion().getRegionEpoch());
    return stale ? known : next;
  }

  private final class Gateway implements PdGateway {
    private volatile Consumer<RegionHeartbeatResponse> commandListener = step -> {};

    @Override
    public long clusterId() {
      return 1;
    }

    @Override
    public CompletionStage<Boolean> isBootstrapped() {
      return completedStage(bootstrapped.get());
    }

    @Override
    public CompletionStage<Long> allocId() {
      return completedStage(BenchPd.this.allocId());
    }

    @Override
    public CompletionStage<Boolean> bootstrap(Store store, Region region) {
      return completedStage(!bootstrapped.getAndSet(true));
    }

    @Override
    public CompletionStage<ReplicationStatus> putStore(Store store) {
      stores.put(store.getId(), store);
      return completedStage(ReplicationStatus.getDefaultInstance());
    }

    @Override
    public CompletionStage<Store> store(long storeId) {
      return completedStage(storeId).thenApply(id -> Objects.requireNonNull(stores.get(id)));
    }

    @Override
    public CompletionStage<List<Store>> allStores() {
      return completedStage(List.copyOf(stores.values()));
    }

    @Override
    public CompletionStage<StoreHeartbeatResponse> storeHeartbeat(StoreHeartbeatRequest heartbeat) {
      return completedStage(StoreHeartbeatResponse.getDefaultInstance());
    }

    @Override
    public void regionHeartbeat(RegionHeartbeatRequest heartbeat) {
      streams.put(heartbeat.getLeader().getStoreId(), commandListener);
      heartbeats.merge(heartbeat.getRegion().getId(), heartbeat, BenchPd::newer);
    }

    @Override
    public void reportBuckets(RegionEpoch epoch, Buckets buckets) {}

    @Override
    public void setOperatorListener(Consumer<RegionHeartbeatResponse> listener) {
      commandListener = listener;
    }

    @Override
    public void onReconnected(Runnable listener) {}

    @Override
    public CompletionStage<List<SplitID>> askBatchSplit(
        Region region, int count, SplitReason reason) {
      return completedStage(Stream.generate(() -> splitId(region)).limit(count).toList());
    }

    private SplitID splitId(Region region) {
      SplitID.Builder ids = SplitID.newBuilder().setNewRegionId(BenchPd.this.allocId());
      region.getPeersList().forEach(peer -> ids.addNewPeerIds(BenchPd.this.allocId()));
      return ids.build();
    }

    @Override
    public CompletionStage<Void> reportBatchSplit(List<Region> regions) {
      return completedStage(null);
    }

    @Override
    public CompletionStage<Optional<Region>> regionById(long regionId) {
      return completedStage(
          Optional.ofNullable(heartbeat(regionId)).map(RegionHeartbeatRequest::getRegion));
    }

    @Override
    public CompletionStage<Optional<Region>> regionByKey(byte[] key) {
      return completedStage(
          Optional.ofNullable(locate(key)).map(RegionHeartbeatRequest::getRegion));
    }

    @Override
    public CompletionStage<Long> tso() {
      return completedStage(
          lastTs.accumulateAndGet(
              TimeStamp.compose(clock.wallMillis(), 0), (last, now) -> Math.max(last + 1, now)));
    }
  }
}
