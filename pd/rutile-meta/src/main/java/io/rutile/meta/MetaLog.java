package io.rutile.meta;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.RaftLogBatch;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.pdmetapb.MetaRaftState;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import io.rutile.raft.core.Ready;
import io.rutile.raft.log.CompactedException;
import io.rutile.raft.log.InitialState;
import io.rutile.raft.log.RaftStorage;
import io.rutile.raft.log.UnavailableException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The log of PD's single Raft group. It is persisted in a {@link RaftLog} and, since it is short,
 * also kept in memory for the Raft core.
 *
 * <p>Owned by: the store's thread.
 */
final class MetaLog implements RaftStorage {
  /** The ID of PD's only group in the {@link RaftLog}. */
  static final long GROUP = 1;

  private final RaftLog log;
  private final SnapshotStore snapshots;
  private final List<Entry> entries = new ArrayList<>();
  private HardState hardState;
  private ConfState confState;

  /** The index of the entry before the first retained one. */
  private long truncatedIndex;

  private long truncatedTerm;

  /** The last durable index. Any thread may read it. */
  private volatile long storedIndex;

  /**
   * @param base the snapshot found at startup; the log must continue from it without a gap
   * @param snapshots supplies snapshots for members that are too far behind
   */
  MetaLog(RaftLog log, MetaSnapshot base, SnapshotStore snapshots) {
    this.log = log;
    this.snapshots = snapshots;
    this.confState = base.getConfState();
    MetaRaftState state = loadState();
    if (state == null) {
      hardState =
          HardState.newBuilder()
              .setTerm(base.getAppliedTerm())
              .setCommit(base.getAppliedIndex())
              .build();
      resetAfter(base.getAppliedIndex(), base.getAppliedTerm());
      return;
    }
    hardState = state.getHardState();
    truncatedIndex = state.getTruncatedIndex();
    truncatedTerm = state.getTruncatedTerm();
    load();
    if (base.getAppliedIndex() < truncatedIndex) {
      throw corrupt("begins after index " + truncatedIndex + ", beyond the snapshot", null);
    }
    // A crash during a snapshot install leaves the old log, whose uncommitted tail may extend past
    // the snapshot.
    if (base.getAppliedIndex() > lastIndex()
        || term(base.getAppliedIndex()) != base.getAppliedTerm()) {
      resetAfter(base.getAppliedIndex(), base.getAppliedTerm());
    }
    if (hardState.getCommit() < base.getAppliedIndex()) {
      hardState = hardState.toBuilder().setCommit(base.getAppliedIndex()).build();
    }
    storedIndex = lastIndex();
  }

  /** Returns whether this is an initial member's log that has never held an entry. Thread-safe. */
  boolean isBlank() {
    return storedIndex == Bootstrap.FIRST_INDEX;
  }

  /**
   * Fails if the log has been used. Call when there is no snapshot: the first snapshot is saved
   * before anything is logged, so a used log means that the snapshot was lost.
   */
  static void requireUnused(RaftLog log) {
    if (log.state(GROUP) != null) {
      throw corrupt("exists, but the snapshot before it is missing", null);
    }
  }

  private @Nullable MetaRaftState loadState() {
    byte[] bytes = log.state(GROUP);
    try {
      return bytes == null ? null : MetaRaftState.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw corrupt("has a corrupt state record", e);
    }
  }

  private void load() {
    long next = truncatedIndex + 1;
    long end = log.lastIndex(GROUP) + 1;
    while (next < end) {
      for (byte[] bytes : log.entries(GROUP, next, end, 4 << 20)) {
        try {
          entries.add(Entry.parseFrom(bytes));
        } catch (InvalidProtocolBufferException e) {
          throw corrupt("has a corrupt entry " + next, e);
        }
        next++;
      }
    }
  }

  private static CorruptionException corrupt(String problem, @Nullable Exception cause) {
    String message = "PD's Raft log " + problem;
    return cause == null
        ? new CorruptionException("PD:etcd:ErrLogCorrupt", message)
        : new CorruptionException("PD:etcd:ErrLogCorrupt", message, cause);
  }

  private void resetAfter(long index, long term) {
    truncatedIndex = index;
    truncatedTerm = term;
    entries.clear();
    RaftLogBatch batch = log.newBatch();
    batch.reset(GROUP, index + 1);
    batch.putState(GROUP, encodeState());
    log.write(batch, true);
    storedIndex = index;
  }

  private byte[] encodeState() {
    return MetaRaftState.newBuilder()
        .setHardState(hardState)
        .setTruncatedIndex(truncatedIndex)
        .setTruncatedTerm(truncatedTerm)
        .build()
        .toByteArray();
  }

  /** Persists a Ready's entries and hard state, but not its snapshot. */
  void write(Ready ready) {
    if (ready.entries().isEmpty() && ready.hardState() == null) {
      return;
    }
    RaftLogBatch batch = log.newBatch();
    if (!ready.entries().isEmpty()) {
      List<byte[]> bytes = new ArrayList<>(ready.entries().size());
      for (Entry entry : ready.entries()) {
        bytes.add(entry.toByteArray());
      }
      batch.append(GROUP, ready.entries().getFirst().getIndex(), bytes);
    }
    if (ready.hardState() != null) {
      hardState = ready.hardState();
      batch.putState(GROUP, encodeState());
    }
    log.write(batch, ready.mustSync());
    append(ready.entries());
    storedIndex = lastIndex();
  }

  private void append(List<Entry> added) {
    if (!added.isEmpty()) {
      int keep = Math.toIntExact(added.getFirst().getIndex() - firstIndex());
      entries.subList(keep, entries.size()).clear();
      entries.addAll(added);
    }
  }

  /** Restarts the log after a snapshot that has been durably installed. */
  void startAfter(MetaSnapshot snapshot, @Nullable HardState newHardState) {
    if (newHardState != null) {
      hardState = newHardState;
    }
    confState = snapshot.getConfState();
    resetAfter(snapshot.getAppliedIndex(), snapshot.getAppliedTerm());
  }

  /** Discards the entries up to {@code index}, which a durable snapshot must cover. */
  void compact(long index) {
    if (index <= truncatedIndex) {
      return;
    }
    long term = term(index);
    entries.subList(0, Math.toIntExact(index - truncatedIndex)).clear();
    truncatedIndex = index;
    truncatedTerm = term;
    RaftLogBatch batch = log.newBatch();
    batch.compact(GROUP, index + 1);
    batch.putState(GROUP, encodeState());
    log.write(batch, false);
    log.purge(group -> {});
  }

  void confState(ConfState newConfState) {
    confState = newConfState;
  }

  ConfState confState() {
    return confState;
  }

  @Override
  public InitialState initialState() {
    return new InitialState(hardState, confState);
  }

  @Override
  public List<Entry> entries(long low, long high, long maxBytes) {
    checkRange(low, high - 1);
    List<Entry> found = new ArrayList<>();
    long bytes = 0;
    for (long index = low; index < high; index++) {
      Entry entry = entryAt(index);
      bytes += entry.getSerializedSize();
      if (!found.isEmpty() && bytes > maxBytes) {
        break;
      }
      found.add(entry);
    }
    return found;
  }

  private Entry entryAt(long index) {
    return entries.get(Math.toIntExact(index - truncatedIndex - 1));
  }

  private void checkRange(long low, long high) {
    if (low <= truncatedIndex) {
      throw new CompactedException("entry " + low + " is compacted");
    }
    if (high > lastIndex()) {
      throw new UnavailableException("entry " + high + " is beyond the last index");
    }
  }

  @Override
  public long term(long index) {
    if (index == truncatedIndex) {
      return truncatedTerm;
    }
    checkRange(index, index);
    return entryAt(index).getTerm();
  }

  @Override
  public long firstIndex() {
    return truncatedIndex + 1;
  }

  @Override
  public long lastIndex() {
    return truncatedIndex + entries.size();
  }

  @Override
  public Snapshot snapshot(long requestIndex, long to) {
    return snapshots.describe(to);
  }
}
