package io.rutile.store.peer.admin;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.MemComparable;
import io.rutile.base.error.Async;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.flight.FlightEvents;
import io.rutile.engine.api.EngineException;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.CheckPolicy;
import io.rutile.proto.pdpb.SplitID;
import io.rutile.proto.pdpb.SplitReason;
import io.rutile.proto.pdpb.SplitRegion;
import io.rutile.proto.raftcmdpb.AdminCmdType;
import io.rutile.proto.raftcmdpb.AdminRequest;
import io.rutile.proto.raftcmdpb.BatchSplitRequest;
import io.rutile.proto.raftcmdpb.SplitRequest;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.ApplyResult;
import io.rutile.store.apply.SplitPlan;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.api.RequestChecks;
import io.rutile.store.peer.api.StoreCommand;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.peer.leadership.Leadership;
import io.rutile.store.peer.leadership.LockReplication;
import io.rutile.store.peer.log.Replica;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.SplitScan;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits a region, from the size check to the creation of the new regions' peers. Owned by: store
 * loop.
 *
 * <p>The split keys come from a size check on a worker, from load sampling or from a request. The
 * leader then gets region and peer IDs from PD and proposes BatchSplit, and the apply worker stores
 * the new regions.
 */
public final class Splits {
  private static final Logger LOG = LoggerFactory.getLogger(Splits.class);

  /**
   * The maximum estimated heap use of all peers, beyond which requested splits are rejected. A
   * store with too many regions would run out of heap again at every restart.
   */
  private static final long MAX_PEER_HEAP_BYTES = Runtime.getRuntime().maxMemory() / 3;

  private final Replica replica;
  private final Leadership leadership;
  private final AdminProposer proposer;
  private final BucketKeeper buckets;
  private long writtenAtCheck;
  private boolean checkRunning;
  private boolean measured;

  Splits(Replica replica, Leadership leadership, AdminProposer proposer, BucketKeeper buckets) {
    this.replica = replica;
    this.leadership = leadership;
    this.proposer = proposer;
    this.buckets = buckets;
  }

  private RaftstoreConfig.Split config() {
    return replica.store().config().split();
  }

  void invalidateSize() {
    measured = false;
  }

  /** Starts a split check if the region's size may have changed significantly. */
  void checkSize() {
    if (!checkRunning
        && !replica.store().regionChangeGate().isSuspended()
        && (!measured
            || buckets.needsScan()
            || replica.handle().load().writtenBytes() - writtenAtCheck
                >= config().checkDiffBytes())) {
      scan(false);
    }
  }

  /** Handles PD's split operator, which names the keys or leaves them to a scan. */
  void onSplitOperator(SplitRegion step) {
    List<byte[]> keys = new ArrayList<>();
    step.getKeysList().forEach(key -> keys.add(key.toByteArray()));
    if (step.getPolicy() == CheckPolicy.USEKEY && !keys.isEmpty()) {
      onSplit(
          new PeerCommand.Split(
              replica.regionId(), replica.image().epoch(), keys, new CompletableFuture<>()));
    } else {
      scan(true);
    }
  }

  private void scan(boolean force) {
    checkRunning = true;
    measured = true;
    writtenAtCheck = replica.handle().load().writtenBytes();
    RegionImage image = replica.image();
    StoreContext store = replica.store();
    PeerHost host = replica.host();
    store
        .workers()
        .scan(() -> {
          long startNanos = store.clock().monotonicNanos();
          SplitScan.Result result = measure(store, image, force);
          store.metrics().loops().recordSplitCheck(store.clock().monotonicNanos() - startNanos);
          host.post(image.id(), new PeerCommand.SizeChecked(image.id(), image.epoch(), result));
        });
  }

  /** Scans the region on a worker. Returns null if the replica is corrupt. */
  private SplitScan.@Nullable Result measure(StoreContext store, RegionImage image, boolean force) {
    try {
      return SplitScan.run(store.engine(), image, config(), force);
    } catch (EngineException e) {
      if (!store.quarantine().onReadFailure(image.id(), e)) {
        throw e;
      }
      return null;
    }
  }

  void onSizeChecked(PeerCommand.SizeChecked checked) {
    checkRunning = false;
    SplitScan.Result result = checked.result();
    if (result == null) {
      return;
    }
    if (!checked.epoch().equals(replica.image().epoch())) {
      invalidateSize();
      return;
    }
    leadership.heartbeat().reporter().onMeasured(result.bytes(), result.keys());
    if (result.splitKeys().isEmpty()) {
      buckets.onScanned(result.bucketKeys());
    } else {
      askForIds(checked.epoch(), result.splitKeys(), SplitReason.SIZE, new CompletableFuture<>());
    }
  }

  /** Starts a split that the store itself decided on, unless a key is outside the region. */
  void splitAt(List<byte[]> keys, SplitReason reason) {
    try {
      SplitPlan.checkKeys(replica.image(), splitRequests(keys, List.of()));
    } catch (RegionErrorException e) {
      return; // The sampled reads may predate a change of the range.
    }
    askForIds(replica.image().epoch(), keys, reason, new CompletableFuture<>());
  }

  void onSplit(PeerCommand.Split request) {
    RegionImage image = replica.image();
    List<byte[]> keys = truncateToRows(request.keys());
    RegionErrorException error = null;
    if (!replica.node().isLeader()) {
      error = replica.notLeader();
    } else if (request.epoch().getVersion() != image.version()) {
      error = RequestChecks.epochNotMatch(replica.store(), request.epoch().getVersion(), image);
    } else {
      try {
        SplitPlan.checkKeys(image, splitRequests(keys, List.of()));
      } catch (RegionErrorException e) {
        error = e;
      }
    }
    if (error == null) {
      error = replica.store().regionChangeGate().errorIfSuspended();
    }
    if (error == null
        && replica.store().directory().heapBytesAfterSplit(keys) > MAX_PEER_HEAP_BYTES) {
      error =
          RegionErrors.serverIsBusy(
              "too many regions for this store's heap; add stores or raise memory-usage-limit");
    }
    if (error != null) {
      request.done().completeExceptionally(error);
      return;
    }
    askForIds(image.epoch(), keys, SplitReason.ADMIN, request.done());
  }

  /** Sorts the keys and strips their timestamps, so that a row's versions stay in one region. */
  private static List<byte[]> truncateToRows(List<byte[]> keys) {
    TreeSet<byte[]> splitKeys = new TreeSet<>(Bytes.ORDER);
    for (byte[] key : keys) {
      try {
        splitKeys.add(Arrays.copyOf(key, MemComparable.encodedEnd(key, 0, key.length)));
      } catch (CorruptionException e) {
        splitKeys.add(key); // A raw key has no timestamp.
      }
    }
    return List.copyOf(splitKeys);
  }

  private void askForIds(
      RegionEpoch epoch,
      List<byte[]> keys,
      SplitReason reason,
      CompletableFuture<List<Region>> done) {
    long regionId = replica.regionId();
    PeerHost host = replica.host();
    Async.whenComplete(
        replica.store().pd().askBatchSplit(replica.image().region(), keys.size(), reason),
        (ids, failure) -> {
          if (ids != null) {
            host.post(regionId, new PeerCommand.SplitIds(regionId, epoch, keys, ids, done));
          } else {
            done.completeExceptionally(
                RegionErrors.serverIsBusy("failed to allocate IDs for the split: " + failure));
          }
        });
  }

  void onSplitIds(PeerCommand.SplitIds command) {
    RegionImage image = replica.image();
    CompletableFuture<List<Region>> done = command.done();
    if (!command.epoch().equals(image.epoch())) {
      done.completeExceptionally(
          RequestChecks.epochNotMatch(replica.store(), command.epoch().getVersion(), image));
      return;
    }
    RegionErrorException collision = checkIdCollision(command.ids());
    if (collision != null) {
      done.completeExceptionally(collision);
      return;
    }
    if (LockReplication.deferUntilReplicated(replica, command)) {
      return;
    }
    AdminRequest split =
        AdminRequest.newBuilder()
            .setCmdType(AdminCmdType.BatchSplit)
            .setSplits(
                BatchSplitRequest.newBuilder()
                    .addAllRequests(splitRequests(command.keys(), command.ids()))
                    .setRightDerive(config().rightDerive()))
            .build();
    proposer.propose(
        split,
        done,
        outcome ->
            outcome instanceof AdminOutcome.Split applied
                && done.complete(applied.plan().regions()));
  }

  /**
   * Returns an error if a new region ID is or was in use on this store. Only the leader can check
   * this, before it proposes: each replica's store has different regions, and all replicas must
   * apply a committed split.
   */
  private @Nullable RegionErrorException checkIdCollision(List<SplitID> ids) {
    StoreContext store = replica.store();
    for (SplitID allocated : ids) {
      long id = allocated.getNewRegionId();
      if (store.directory().handle(id) != null
          || LocalRecords.regionState(store.engine(), id) != null) {
        LOG.atError()
            .addKeyValue("region_id", replica.regionId())
            .addKeyValue("new_region_id", id)
            .log("split rejected: PD allocated a region ID that is in use; it may have lost data");
        return RegionErrors.serverIsBusy(
            "PD allocated region ID " + id + " for the split, but that ID is in use");
      }
    }
    return null;
  }

  private static List<SplitRequest> splitRequests(List<byte[]> keys, List<SplitID> ids) {
    List<SplitRequest> requests = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      SplitRequest.Builder request =
          SplitRequest.newBuilder().setSplitKey(UnsafeByteOperations.unsafeWrap(keys.get(i)));
      if (i < ids.size()) {
        request
            .setNewRegionId(ids.get(i).getNewRegionId())
            .addAllNewPeerIds(ids.get(i).getNewPeerIdsList());
      }
      requests.add(request.build());
    }
    return requests;
  }

  /** Creates the new regions' peers and, on the leader, reports the split to PD. */
  void onApplied(AdminOutcome.Split split, RegionImage previous) {
    int count = split.plan().regions().size();
    FlightEvents.recordSplit(replica.regionId(), count);
    LOG.atInfo()
        .addKeyValue("region_id", replica.regionId())
        .addKeyValue("regions", count)
        .log("region split");

    leadership.heartbeat().reporter().onSplit(count);
    boolean isLeader = leadership.isLeading();
    if (!split.created().isEmpty()) {
      createPeers(replica.store(), replica.host(), split.created(), isLeader);
    }
    if (isLeader) {
      // The new regions can elect leaders only once the followers learn of the committed split.
      replica.node().ping();
      for (Region region : split.plan().regions()) {
        if (region.getId() != replica.regionId()) {
          leadership
              .heartbeat()
              .reporter()
              .reportSplitRegion(region, replica.image().self().getStoreId());
        }
      }
      leadership.heartbeat().report();
      replica.store().pd().reportBatchSplit(split.plan().regions());
    }
    if (previous.version() >= split.image().version()) {
      throw new IllegalStateException("split did not increase the epoch version of " + previous);
    }
  }

  /**
   * Creates the peers only once the split is synced. Otherwise their votes and acknowledgments
   * could survive a crash that undoes the split.
   */
  private static void createPeers(
      StoreContext store, PeerHost host, List<Region> regions, boolean isLeader) {
    store
        .workers()
        .background(() -> {
          store.engine().sync();
          for (Region region : regions) {
            host.post(region.getId(), new StoreCommand.CreatePeer(region, isLeader));
          }
        });
  }

  /**
   * Handles an apply result whose peer was removed before the result arrived. Regions that the peer
   * split off still need their peers here, perhaps to form a quorum. If the peer applied a merge,
   * the source's peer must be removed, and the source's data will be deleted with the target's.
   */
  public static void onOrphanedResult(StoreContext store, PeerHost host, ApplyResult result) {
    for (AdminOutcome outcome : result.outcomes()) {
      if (outcome instanceof AdminOutcome.Split split && !split.created().isEmpty()) {
        createPeers(store, host, split.created(), false);
      } else if (outcome instanceof AdminOutcome.Merged merged) {
        long sourceId = merged.source().getId();
        store.directory().beginUnload(merged.image());
        // Another peer may take these keys before the source's loop runs.
        store.directory().removeRange(sourceId, merged.source().getStartKey().toByteArray());
        host.post(sourceId, new PeerCommand.Absorbed(sourceId));
      }
    }
  }
}
