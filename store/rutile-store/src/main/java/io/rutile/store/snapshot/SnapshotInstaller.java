package io.rutile.store.snapshot;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.flight.FlightEvents;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.MergeState;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftTruncatedState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalKeys;
import io.rutile.store.region.LocalRecords;
import io.rutile.store.region.Remnants;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Replaces a region's data with a received snapshot.
 *
 * <p>First the Applying state is made durable, with the snapshot's index. After a crash at any
 * later point, the remaining steps are redone from the files, which are deleted last. Old data
 * outside the snapshot's range is kept, and recorded in {@link Remnants}.
 */
public final class SnapshotInstaller {
  private static final int MAX_BATCH_KEYS = 1024;
  private static final int MAX_BATCH_BYTES = 1 << 20;

  private SnapshotInstaller() {}

  /** The apply state of a region restored from a snapshot at {@code index}. */
  public static RaftApplyState applyState(long index, long term) {
    return RaftApplyState.newBuilder()
        .setAppliedIndex(index)
        .setCommitIndex(index)
        .setCommitTerm(term)
        .setTruncatedState(RaftTruncatedState.newBuilder().setIndex(index).setTerm(term))
        .build();
  }

  /**
   * Installs a snapshot; blocks on the disk. An incomplete or corrupt snapshot changes nothing.
   *
   * @param mergedRegions overlapping regions whose local peers missed their merge; the write that
   *     sets the Applying state also tombstones them
   */
  public static void install(
      KvEngine engine, Path directory, Snapshot snapshot, List<RegionLocalState> mergedRegions) {
    Region region = SnapshotFiles.dataOf(snapshot).getRegion();
    long index = snapshot.getMetadata().getIndex();
    long term = snapshot.getMetadata().getTerm();
    SnapshotFiles.requireIntact(
        engine.files(),
        directory,
        SnapshotFiles.key(region.getId(), term, index),
        SnapshotFiles.dataOf(snapshot));
    try (WriteBatch batch = engine.newWriteBatch()) {
      Remnants.removeOverlap(engine, batch, region);
      RegionLocalState before = LocalRecords.regionState(engine, region.getId());
      if (before != null && before.getState() != PeerState.Tombstone) {
        Remnants.putOutside(batch, Remnants.of(engine, before.getRegion()), region);
      }
      putState(batch, region, PeerState.Applying);
      batch.put(
          Cf.RAFT, LocalKeys.applyState(region.getId()), applyState(index, term).toByteArray());
      for (RegionLocalState merged : mergedRegions) {
        Remnants.putOutside(batch, Remnants.of(engine, merged.getRegion()), region);
        putMerged(batch, merged.getRegion(), region);
      }
      engine.write(batch, true);
    }
    resume(engine, directory, region, index, term);
  }

  /** Runs the steps that follow the Applying state. Safe to repeat. */
  public static void resume(KvEngine engine, Path directory, Region region, long index, long term) {
    FlightEvents.Snapshot event = new FlightEvents.Snapshot();
    event.begin();
    String key = SnapshotFiles.key(region.getId(), term, index);
    Map<Cf, List<Path>> files = SnapshotFiles.receivedFiles(directory, key);
    KeyRange range =
        new KeyRange(
            DataKeys.of(region.getStartKey().toByteArray()),
            DataKeys.endOf(region.getEndKey().toByteArray()));
    clear(engine, range.start(), range.end());
    files.forEach((cf, cfFiles) -> {
      if (cfFiles.stream().allMatch(file -> PlainFile.isPlain(engine.files(), file))) {
        cfFiles.forEach(file -> copy(engine, cf, file));
      } else {
        List<Path> links = SnapshotFiles.createLinks(directory, key, cfFiles);
        engine.ingest(cf, range, links == null ? cfFiles : links, links != null);
      }
    });
    try (WriteBatch batch = engine.newWriteBatch()) {
      putState(batch, region, PeerState.Normal);
      batch.put(
          Cf.RAFT, LocalKeys.snapshotEpoch(region.getId()), region.getRegionEpoch().toByteArray());
      engine.write(batch, true);
    }
    SnapshotFiles.delete(directory, SnapshotFiles.Kind.INCOMING, key);
    event.region = region.getId();
    event.installed = true;
    event.commit();
  }

  /**
   * Copies a plain file into the engine without syncing. The write that sets the Normal state makes
   * it durable.
   */
  private static void copy(KvEngine engine, Cf cf, Path file) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      PlainFile.read(
          engine.files(),
          file,
          (key, value) -> {
            batch.put(cf, key, value);
            if (batch.count() >= MAX_BATCH_KEYS || batch.sizeBytes() >= MAX_BATCH_BYTES) {
              engine.write(batch, false);
              batch.clear();
            }
          });
      engine.write(batch, false);
    }
  }

  /**
   * Deletes the range only in CFs that have data there, since a range deletion would make the
   * engine flush all regions' writes before the ingestion.
   */
  private static void clear(KvEngine engine, byte[] start, byte[] end) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (Cf cf : Cf.data()) {
        if (hasData(engine, cf, start, end)) {
          batch.deleteRange(cf, start, end);
        }
      }
      if (batch.count() > 0) {
        engine.write(batch, false);
        engine.sync(); // Unlike a synced write, this lets other writers continue.
      }
    }
  }

  private static boolean hasData(KvEngine engine, Cf cf, byte[] start, byte[] end) {
    try (EngineIterator it = engine.iterator(cf, start, end, ReadOptions.DEFAULT)) {
      it.seekToFirst();
      return it.valid();
    } catch (EngineException e) {
      if (!EngineException.isCorruption(e)) {
        throw e;
      }
      return true;
    }
  }

  private static void putMerged(WriteBatch batch, Region merged, Region target) {
    batch.put(
        Cf.RAFT,
        LocalKeys.regionState(merged.getId()),
        RegionLocalState.newBuilder()
            .setState(PeerState.Tombstone)
            .setRegion(merged)
            .setMergeState(MergeState.newBuilder().setTarget(target))
            .build()
            .toByteArray());
    batch.delete(Cf.RAFT, LocalKeys.applyState(merged.getId()));
  }

  private static void putState(WriteBatch batch, Region region, PeerState state) {
    batch.put(
        Cf.RAFT,
        LocalKeys.regionState(region.getId()),
        RegionLocalState.newBuilder().setState(state).setRegion(region).build().toByteArray());
  }
}
