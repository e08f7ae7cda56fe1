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
import io.rutile.store.disk.RegionChangeGate;
import io.rutile.store.disk.StoreHealth;
import io.rutile.store.heal.HashComparison;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.heal.Scrubber;
import io.rutile.store.liveness.StoreLiveness;
import io.rutile.store.read.ReadProgress;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.snapshot.SnapshotSink;
import io.rutile.store.snapshot.SnapshotThrottle;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** A store: the region peers on one node. Thread-safe; only {@link #close()} blocks. */
public interface Store extends RaftKv, AutoCloseable {
  /**
   * Opens a store: registers it with PD, bootstraps the cluster if necessary, and starts its
   * threads. Blocks until that is done.
   *
   * @throws StoreIdentityException if the data belongs to another cluster or API version, or the
   *     store was removed
   */
  static Store open(StoreOptions options) {
    return open(options, true);
  }

  /**
   * Like {@link #open(StoreOptions)}.
   *
   * @param reachable false if the caller will call {@link StoreHealth#setReachable} later
   */
  static Store open(StoreOptions options, boolean reachable) {
    StoreAssembly assembly = StoreAssembly.of(options);
    assembly.health().setReachable(reachable);
    assembly.agents().start();
    return assembly.store();
  }

  /** Whether the engine holds a store ID, in which case a cluster may know this store. */
  static boolean isMember(KvEngine engine) {
    return engine.get(Cf.RAFT, LocalKeys.storeIdent()) != null;
  }

  long storeId();

  long clusterId();

  /** Delivers a Raft message from another store. It may be dropped, since Raft retransmits. */
  default void onRaftMessage(RaftMessage message) {
    onRaftMessages(List.of(message));
  }

  /**
   * Delivers a batch of Raft messages in order, with one command per loop. Snapshot messages are
   * ignored, since they are useless without their files: see {@link #receiveSnapshot}.
   */
  void onRaftMessages(List<RaftMessage> messages);

  /**
   * Starts receiving a snapshot whose first chunk carries {@code head}.
   *
   * @throws io.rutile.base.error.RutileException if the store rejects it
   */
  SnapshotSink receiveSnapshot(RaftMessage head);

  SnapshotThrottle snapshotThrottle();

  /** Delivers another store's liveness heartbeat. It may be dropped, as the next supersedes it. */
  void onHeartbeat(Heartbeat heartbeat);

  /** The service that tracks which other stores are alive and whether this one may lead. */
  StoreLiveness liveness();

  void onStoreUnreachable(long storeId);

  /**
   * Splits a region at {@code splitKeys}, which are encoded and strictly inside the region; a
   * timestamp suffix is ignored. The stage completes with all resulting regions in key order once
   * this store has applied the split, or fails with a region error.
   */
  CompletionStage<List<Region>> splitRegion(
      long regionId, RegionEpoch epoch, List<byte[]> splitKeys);

  /**
   * Ingests SSTs that have been uploaded to every replica's store. The stage completes when this
   * store has ingested them, or fails with a region error. Idempotent.
   */
  CompletionStage<Applied> ingest(RegionContext context, List<SSTMeta> files);

  /** Returns the gate that suspends region changes during a volume snapshot backup. */
  RegionChangeGate regionChangeGate();

  /**
   * Completes when this store has applied everything that it has proposed to the region so far.
   * Fails with a region error, for example if the epoch differs or the leader changes.
   */
  CompletionStage<Void> awaitApplied(Region region);

  /**
   * Whether a split, merge or conf change is in progress. Fails with a region error unless this
   * store leads the region.
   */
  CompletionStage<Boolean> isEpochChanging(long regionId);

  /**
   * Starts a consistency check of a region that this store leads. The stage completes once the
   * leader has sent its hash, and fails if it cannot. A replica that differs from the majority in
   * two checks is replaced. If the cluster has TiKV stores, a replica that differs from the leader
   * stops its store instead.
   */
  CompletionStage<HashComparison> checkConsistency(long regionId);

  /**
   * Transfers this store's leaders away before a shutdown. The stage completes when the new leaders
   * have taken over, and does not wait for regions that no other peer can lead. The store keeps
   * serving meanwhile, but declines offers of leadership.
   *
   * @param spread the longest time over which to spread the transfers
   */
  CompletionStage<Void> transferAllLeaders(Duration spread);

  /**
   * Applies changed settings online. Most election and thread pool settings keep their startup
   * values.
   */
  void configure(RaftstoreConfig changed);

  /** The status of this store's peer of a region. */
  Optional<RegionStatus> region(long regionId);

  /** Every initialized region of this store, in key order. */
  List<RegionStatus> regions();

  /** The regions that overlap the encoded [start, end), in key order. An empty end is unbounded. */
  List<Region> overlapping(byte[] start, byte[] end);

  /** Every region with a peer here, including peers that have no data yet. */
  List<Long> regionIds();

  /** The initialized regions whose local peer has no known leader. */
  List<Long> leaderlessRegions();

  /** The highest region, peer or store ID in any region that this store has held since startup. */
  long highestId();

  /** The corruption that this store has found and not yet repaired. */
  Quarantine quarantine();

  Scrubber scrubber();

  /** The safe ts of this store's peers. */
  ReadProgress readProgress();

  /** The disk's slow score, from 1 (healthy) to 100. */
  int slowScore();

  /** The state of this store's disks. Reading it never blocks. */
  StoreHealth health();

  /** The message of the failure that stopped the store, or empty while it is healthy. */
  Optional<String> failure();

  @Override
  void close();
}
