package io.rutile.store.region;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.WriteBatch;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RaftApplyState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.proto.raftserverpb.Remnant;
import java.util.ArrayList;
import java.util.List;

/**
 * Tracks remnants: ranges of data that no peer on this store owns any more, for example after a
 * peer is removed. A store cannot tell whether it has the last copy, so such data stays until PD
 * has seen its range served by other stores. Until then, unsafe recovery can create a region from
 * it. See {@code specs/RangeRecovery.tla}.
 *
 * <p>Invariant: a remnant overlaps neither another remnant nor a stored region. The write that
 * removes a peer's ownership of data also records that data as a remnant, on any thread. The write
 * that gives a range to a peer also removes that range from the remnant records. Records are
 * trimmed or deleted only on the snapshot installation worker, or before that worker starts.
 */
public final class Remnants {
  private Remnants() {}

  /** Describes a peer's data as a remnant, as of its applied index. */
  public static Remnant of(EngineReader engine, Region region) {
    RaftApplyState applied = LocalRecords.applyState(engine, region.getId());
    return applied == null
        ? of(region, 0, 0)
        : of(region, applied.getCommitTerm(), applied.getAppliedIndex());
  }

  public static Remnant of(Region region, long term, long index) {
    return Remnant.newBuilder()
        .setRegion(region.toBuilder().clearPeers())
        .setTerm(term)
        .setIndex(index)
        .build();
  }

  public static void put(WriteBatch batch, Remnant remnant) {
    batch.put(Cf.RAFT, LocalKeys.remnant(start(remnant.getRegion())), remnant.toByteArray());
  }

  /** Records the parts of the remnant that are outside the range of {@code owner}. */
  public static void putOutside(WriteBatch batch, Remnant remnant, Region owner) {
    Region range = remnant.getRegion();
    if (!Bytes.overlap(start(range), end(range), start(owner), end(owner))) {
      put(batch, remnant);
      return;
    }
    if (Bytes.compare(start(range), start(owner)) < 0) {
      Region left = range.toBuilder().setEndKey(owner.getStartKey()).build();
      put(batch, remnant.toBuilder().setRegion(left).build());
    }
    if (end(owner).length > 0 && Bytes.inRange(end(owner), start(range), end(range))) {
      Region right = range.toBuilder().setStartKey(owner.getEndKey()).build();
      put(batch, remnant.toBuilder().setRegion(right).build());
    }
  }

  /**
   * Removes the range of {@code owner} from the remnant records, without deleting its data. Call at
   * most once per batch.
   */
  public static void removeOverlap(EngineReader engine, WriteBatch batch, Region owner) {
    for (Remnant remnant : overlapping(engine, start(owner), end(owner))) {
      batch.delete(Cf.RAFT, LocalKeys.remnant(start(remnant.getRegion())));
      putOutside(batch, remnant, owner);
    }
  }

  /** Deletes a remnant with its rows, unless its record has changed. */
  public static void delete(EngineReader engine, WriteBatch batch, Remnant remnant) {
    Region range = remnant.getRegion();
    if (overlapping(engine, start(range), end(range)).equals(List.of(remnant))) {
      batch.delete(Cf.RAFT, LocalKeys.remnant(start(range)));
      deleteRows(batch, start(range), end(range));
    }
  }

  public static void deleteRows(WriteBatch batch, byte[] start, byte[] end) {
    for (Cf cf : Cf.data()) {
      batch.deleteRange(cf, DataKeys.of(start), DataKeys.endOf(end));
    }
  }

  /**
   * Restores the invariant at startup, since an earlier release may have installed snapshots over
   * the records.
   */
  public static void reconcile(KvEngine engine) {
    if (scanFrom(engine, Bytes.EMPTY, 1).isEmpty()) {
      return;
    }
    for (RegionLocalState state : LocalRecords.regionStates(engine)) {
      if (state.getState() != PeerState.Tombstone) {
        try (WriteBatch batch = engine.newWriteBatch()) {
          removeOverlap(engine, batch, state.getRegion());
          if (batch.count() > 0) {
            engine.write(batch, true);
          }
        }
      }
    }
  }

  /** The remnants that overlap [start, end), in key order. */
  public static List<Remnant> overlapping(EngineReader engine, byte[] start, byte[] end) {
    List<Remnant> found = new ArrayList<>();
    try (EngineIterator it = iterator(engine)) {
      if (!it.seekForPrev(LocalKeys.remnant(start))) {
        it.seekToFirst();
      }
      for (; it.valid(); it.next()) {
        Remnant remnant = parse(it.value());
        Region range = remnant.getRegion();
        if (Bytes.overlap(start(range), end(range), start, end)) {
          found.add(remnant);
        } else if (Bytes.compare(start(range), start) > 0) {
          break;
        }
      }
    }
    return found;
  }

  /** The remnants that start at or after a key, until their records reach {@code maxBytes}. */
  public static List<Remnant> scanFrom(EngineReader engine, byte[] start, long maxBytes) {
    List<Remnant> found = new ArrayList<>();
    long bytes = 0;
    try (EngineIterator it = iterator(engine)) {
      for (it.seek(LocalKeys.remnant(start)); it.valid() && bytes < maxBytes; it.next()) {
        found.add(parse(it.value()));
        bytes += found.getLast().getSerializedSize();
      }
    }
    return found;
  }

  private static EngineIterator iterator(EngineReader engine) {
    byte[] first = LocalKeys.remnant(Bytes.EMPTY);
    return engine.iterator(Cf.RAFT, first, Bytes.prefixEnd(first), ReadOptions.DEFAULT);
  }

  private static Remnant parse(byte[] stored) {
    return LocalRecords.parse(Remnant.parser(), stored, "the record of a removed peer's rows");
  }

  private static byte[] start(Region region) {
    return region.getStartKey().toByteArray();
  }

  private static byte[] end(Region region) {
    return region.getEndKey().toByteArray();
  }
}
