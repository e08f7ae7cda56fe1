package io.rutile.store.snapshot;

import io.rutile.base.flight.FlightEvents;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SstWriter;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RaftSnapshotData;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import io.rutile.proto.raftserverpb.SnapshotMeta;
import io.rutile.store.disk.StoreDisk;
import io.rutile.store.region.DataKeys;
import io.rutile.store.region.LocalRecords;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Generates the files of a region snapshot. The data, range and applied index all come from one
 * engine snapshot, so apply need not pause. Runs on a background worker.
 */
public final class SnapshotBuilder {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotBuilder.class);
  private static final long VERSION = 2;

  /**
   * The bytes written between throttle calls: about a millisecond of work, so that a throttled
   * builder holds a core only briefly.
   */
  private static final long THROTTLE_BYTES = 64 << 10;

  private record Source(EngineSnapshot data, LongConsumer throttle) {}

  private SnapshotBuilder() {}

  /**
   * Builds a snapshot of the region's current applied state.
   *
   * @param throttle receives the number of bytes read, and may block
   * @param confState converts a region's peers into a Raft configuration
   * @return null unless the region is in the Normal state, or if the disk is full
   */
  public static @Nullable Snapshot build(
      KvEngine engine,
      LongConsumer throttle,
      Path directory,
      long regionId,
      Function<Region, ConfState> confState) {
    FlightEvents.Snapshot event = new FlightEvents.Snapshot();
    event.begin();
    try (EngineSnapshot snapshot = engine.snapshot()) {
      RegionLocalState state = LocalRecords.regionState(snapshot, regionId);
      RaftApplyState applied = LocalRecords.applyState(snapshot, regionId);
      if (state == null || applied == null || state.getState() != PeerState.Normal) {
        return null;
      }
      Region region = state.getRegion();
      String key = SnapshotFiles.key(regionId, applied.getCommitTerm(), applied.getAppliedIndex());
      SnapshotMeta meta = writeAll(engine, new Source(snapshot, throttle), directory, key, region);
      if (meta == null) {
        return null;
      }
      long total = 0;
      for (SnapshotCFFile file : meta.getCfFilesList()) {
        total += file.getSize();
      }
      RaftSnapshotData data =
          RaftSnapshotData.newBuilder()
              .setRegion(region)
              .setFileSize(total)
              .setVersion(VERSION)
              .setMeta(meta)
              .build();
      event.region = regionId;
      event.commit();
      return Snapshot.newBuilder()
          .setData(data.toByteString())
          .setMetadata(
              SnapshotMetadata.newBuilder()
                  .setIndex(applied.getAppliedIndex())
                  .setTerm(applied.getCommitTerm())
                  .setConfState(confState.apply(region)))
          .build();
    }
  }

  private static @Nullable SnapshotMeta writeAll(
      KvEngine engine, Source source, Path directory, String key, Region region) {
    SnapshotMeta.Builder meta = SnapshotMeta.newBuilder();
    try {
      for (Cf cf : Cf.data()) {
        meta.addCfFiles(write(engine, source, directory, key, cf, region));
      }
      return meta.build();
    } catch (EngineException e) {
      SnapshotFiles.delete(directory, SnapshotFiles.Kind.OUTGOING, key);
      if (!StoreDisk.isFull(e)) {
        throw e;
      }
      LOG.atWarn()
          .addKeyValue("region_id", region.getId())
          .setCause(e)
          .log("failed to generate snapshot: disk is full");
      return null;
    }
  }

  /** Writes one CF's file. An empty CF is listed without a file, since TiKV expects all three. */
  private static SnapshotCFFile write(
      KvEngine engine, Source source, Path directory, String key, Cf cf, Region region) {
    Path file = SnapshotFiles.file(directory, SnapshotFiles.Kind.OUTGOING, key, cf);
    byte[] start = DataKeys.of(region.getStartKey().toByteArray());
    byte[] end = DataKeys.endOf(region.getEndKey().toByteArray());
    boolean hasData;
    try (EngineIterator it =
        source.data().iterator(cf, start, end, ReadOptions.DEFAULT.withFillCache(false))) {
      it.seekToFirst();
      hasData =
          cf == Cf.LOCK
              ? PlainFile.write(engine.files(), file, it)
              : writeSst(engine, cf, file, it, source.throttle());
    }
    return hasData
        ? SnapshotFiles.describe(engine.files(), file, cf)
        : SnapshotCFFile.newBuilder().setCf(cf.wireName()).build();
  }

  private static boolean writeSst(
      KvEngine engine, Cf cf, Path file, EngineIterator it, LongConsumer throttle) {
    if (!it.valid()) {
      return false;
    }
    try (SstWriter writer = engine.newSstWriter(cf, file)) {
      long unthrottledBytes = 0;
      for (; it.valid(); it.next()) {
        byte[] key = it.key();
        byte[] value = it.value();
        writer.put(key, value);
        unthrottledBytes += key.length + value.length;
        if (unthrottledBytes >= THROTTLE_BYTES) {
          throttle.accept(unthrottledBytes);
          unthrottledBytes = 0;
        }
      }
      writer.finish();
    }
    return true;
  }
}
