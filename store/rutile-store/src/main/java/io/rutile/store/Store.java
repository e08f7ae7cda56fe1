package io.rutile.store;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.livenesspb.Heartbeat;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.region.Applied;
import io.rutile.region.RaftKv;
import io.rutile.region.RegionContext;
import io.rutile.store.disk.Standstill;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.heal.Scrubber;
import io.rutile.store.liveness.StoreLiveness;
import io.rutile.store.read.ReadProgress;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.snapshot.SnapshotPace;
import io.rutile.store.snapshot.SnapshotSink;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * One store: its regions, and the peers of them that live here. Safe for use by any thread; nothing
 * but {@link #close()} blocks.
 */
public interface Store extends RaftKv, AutoCloseable {
  /**
   * Opens a store on its data: makes itself known to the placement driver, founds the cluster when
   * nobody has, and starts its threads. Blocks until that is done.
   *
   * @throws StoreRefusedException when the data belongs to another cluster or API version, or the
   *     store was removed
   */
  static Store open(StoreOptions options) {
    StoreAssembly assembly = StoreAssembly.of(options);
    assembly.agents().start();
    return assembly.store();
  }

  /** Whether the data belongs to a store that has an id, and may be known to a cluster. */
  static boolean isMember(KvEngine engine) {
    return engine.get(Cf.RAFT, LocalKeys.storeIdent()) != null;
  }

  long storeId();

  long clusterId();

  /** A Raft message from another store. May be dropped: Raft sends again. */
  default void onRaftMessage(RaftMessage message) {
    onRaftMessages(List.of(message));
  }

  /**
   * Raft messages that came together, in their order: each loop is told once of its share. A
   * snapshot is no such message, since it is nothing without its files: see {@link
   * #receiveSnapshot}.
   */
  void onRaftMessages(List<RaftMessage> messages);

  /**
   * Begins to receive a snapshot whose first chunk carries {@code head}.
   *
   * @throws io.rutile.base.error.RutileException when the store refuses it, with the reason
   */
  SnapshotSink receiveSnapshot(RaftMessage head);

  SnapshotPace snapshotPace();

  /** A liveness heartbeat from another store. May be dropped: the next one replaces it. */
  void onHeartbeat(Heartbeat heartbeat);

  /** Which other stores are alive, and whether this one is fit to lead. */
  StoreLiveness liveness();

  /** The other side of a link could not be reached. */
  void onStoreUnreachable(long storeId);

  /**
   * Splits a region at {@code splitKeys} (encoded, strictly inside the region; a timestamp at their
   * end does not count). The stage completes with all resulting regions in key order once this
   * store has applied the split; it fails with a region error.
   */
  CompletionStage<List<Region>> splitRegion(
      long regionId, RegionEpoch epoch, List<byte[]> splitKeys);

  /**
   * Has every replica of a region take in files that lie on all their stores. The stage completes
   * when this store has them in its data; it fails with a region error. Doing it twice does no
   * harm.
   */
  CompletionStage<Applied> ingest(RegionContext context, List<SSTMeta> files);

  /** Keeps this store's regions as they are while its volume is copied. */
  Standstill standstill();

  /**
   * The stage completes when this store has applied all that it has proposed to a region by now. It
   * fails with a region error, also when the region is not as described, or gets another leader.
   */
  CompletionStage<Void> awaitApplied(Region region);

  /**
   * Whether a change of the region's range or members is under way; fails with a region error where
   * this store does not lead it.
   */
  CompletionStage<Boolean> isChanging(long regionId);

  /**
   * Has the replicas of a region that this store leads compared. The stage completes when each was
   * told to, and fails with a region error; a replica that differs from the majority is replaced.
   */
  CompletionStage<Void> checkConsistency(long regionId);

  /**
   * Prepares a stop: gives the regions that this store leads to others. The stage completes when
   * they have taken over, and does not wait for regions that nobody else can lead; the store serves
   * on meanwhile.
   */
  CompletionStage<Void> leaveLeadership();

  /**
   * Changes settings while running. Those of elections and of threads stay as they were at the
   * start.
   */
  void configure(RaftstoreConfig changed);

  /** What is known of a region whose peer lives here. */
  Optional<RegionStatus> region(long regionId);

  /** Every initialised region of this store, in key order. */
  List<RegionStatus> regions();

  /** Those that share encoded keys with [start, end), in key order; an empty end is no bound. */
  List<Region> overlapping(byte[] start, byte[] end);

  /** Every region with a peer here, including peers that have no data yet. */
  List<Long> regionIds();

  /** The initialized regions whose peer here knows no leader. */
  List<Long> leaderlessRegions();

  /** The highest region, peer or store ID in the regions that were here since the start. */
  long highestId();

  /** The corruption that this store has found and not yet repaired. */
  Quarantine quarantine();

  Scrubber scrubber();

  /** Safe timestamps of this store's peers. */
  ReadProgress readProgress();

  /** How slow this store's disk is, from 1 (well) to 100. */
  int slowScore();

  /** The state of this store's disks. Reading it never blocks. */
  StoreHealth health();

  /** Whether the first failure has stopped the store; its text, or empty while it is healthy. */
  Optional<String> failure();

  @Override
  void close();
}
