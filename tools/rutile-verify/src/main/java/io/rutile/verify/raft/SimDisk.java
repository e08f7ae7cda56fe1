package io.rutile.verify.raft;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.raft.core.Ready;
import io.rutile.raft.log.CompactedException;
import io.rutile.raft.log.InitialState;
import io.rutile.raft.log.RaftStorage;
import io.rutile.raft.log.SnapshotTemporarilyUnavailableException;
import io.rutile.raft.log.UnavailableException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A node's simulated disk: the log, the hard state, and the last flushed state machine. A crash may
 * lose unsynced writes.
 */
final class SimDisk implements RaftStorage {
  /**
   * The state machine at an index.
   *
   * @param hash a hash over all applied entries
   */
  record StateMachine(long index, long term, long hash, ConfState confState) {}

  static final long INITIAL_INDEX = 5;
  private static final long INITIAL_TERM = 5;

  private final List<Entry> entries = new ArrayList<>();
  private long truncatedIndex;
  private long truncatedTerm;
  private HardState hardState = HardState.getDefaultInstance();
  private HardState syncedHardState = HardState.getDefaultInstance();
  private StateMachine machine;
  private boolean snapshotReady = true;
  private boolean snapshotRequested;
  private boolean isCacheCold;
  private final Set<Long> fetching = new HashSet<>();
  private final Set<Long> fetched = new HashSet<>();

  /** Creates an empty disk, whose node needs a snapshot. */
  SimDisk() {
    this.machine = new StateMachine(0, 0, 0, ConfState.getDefaultInstance());
  }

  /**
   * Creates the disk of an initial member. As in TiKV, its log starts at a later index: no entry
   * holds the initial configuration, so new members must get it from a snapshot.
   */
  static SimDisk bootstrapped(ConfState members) {
    SimDisk disk = new SimDisk();
    disk.truncatedIndex = INITIAL_INDEX;
    disk.truncatedTerm = INITIAL_TERM;
    disk.machine = new StateMachine(INITIAL_INDEX, INITIAL_TERM, INITIAL_INDEX, members);
    disk.hardState = HardState.newBuilder().setTerm(INITIAL_TERM).setCommit(INITIAL_INDEX).build();
    disk.syncedHardState = disk.hardState;
    return disk;
  }

  void write(Ready ready) {
    Snapshot snapshot = ready.snapshot();
    if (snapshot != null) {
      machine = decodeStateMachine(snapshot);
      restartLog();
    }
    if (!ready.entries().isEmpty()) {
      append(ready.entries());
    }
    HardState state = ready.hardState();
    if (state != null) {
      hardState = state;
    }
    if (ready.mustSync()) {
      syncedHardState = hardState;
    }
  }

  private void restartLog() {
    entries.clear();
    truncatedIndex = machine.index();
    truncatedTerm = machine.term();
  }

  /** At startup, resets a log that ends before the state machine's index. */
  void recover() {
    if (machine.index() > lastIndex()) {
      restartLog();
    }
    fetched.clear();
    fetching.clear();
  }

  private void append(List<Entry> newEntries) {
    long keep = newEntries.getFirst().getIndex() - firstIndex();
    if (keep < 0 || keep > entries.size()) {
      throw new SimViolation("write at " + newEntries.getFirst().getIndex() + " leaves a hole");
    }
    entries.subList((int) keep, entries.size()).clear();
    entries.addAll(newEntries);
  }

  static StateMachine decodeStateMachine(Snapshot snapshot) {
    return new StateMachine(
        snapshot.getMetadata().getIndex(),
        snapshot.getMetadata().getTerm(),
        snapshot.getData().asReadOnlyByteBuffer().getLong(),
        snapshot.getMetadata().getConfState());
  }

  void flush(StateMachine applied) {
    if (applied.index() > machine.index()) {
      machine = applied;
    }
  }

  StateMachine machine() {
    return machine;
  }

  HardState hardState() {
    return hardState;
  }

  /** Simulates a power loss, which may lose the unsynced hard state. */
  void crash(boolean loseUnsynced) {
    if (loseUnsynced) {
      hardState = syncedHardState;
    } else {
      syncedHardState = hardState;
    }
  }

  void compactTo(long index) {
    if (index > truncatedIndex && index <= machine.index()) {
      truncatedTerm = term(index);
      entries.subList(0, (int) (index - truncatedIndex)).clear();
      truncatedIndex = index;
    }
  }

  /** Returns whether a snapshot request is waiting for a newer flush, and clears that flag. */
  boolean takeSnapshotRequested() {
    boolean requested = snapshotRequested;
    snapshotRequested = false;
    return requested;
  }

  void setSnapshotReady(boolean ready) {
    snapshotReady = ready;
  }

  /** Sets whether the cache is cold. While it is, entries for followers must be fetched first. */
  void setCold(boolean on) {
    isCacheCold = on;
    fetched.clear();
  }

  void finishFetches() {
    fetched.addAll(fetching);
    fetching.clear();
  }

  boolean isFetching() {
    return !fetching.isEmpty();
  }

  @Override
  public boolean prefetch(long low, long maxBytes) {
    if (!isCacheCold || fetched.contains(low)) {
      return true;
    }
    fetching.add(low);
    return false;
  }

  /** Whether the entry is durable here, in the log or in the state machine. */
  boolean contains(long index, long entryTerm) {
    return index <= truncatedIndex || (index <= lastIndex() && term(index) == entryTerm);
  }

  @Override
  public InitialState initialState() {
    return new InitialState(hardState, machine.confState());
  }

  @Override
  public List<Entry> entries(long low, long high, long maxBytes) {
    if (low < firstIndex()) {
      throw new CompactedException("entry " + low);
    }
    if (high > lastIndex() + 1) {
      throw new UnavailableException("entry " + (high - 1));
    }
    List<Entry> found = new ArrayList<>();
    long bytes = 0;
    for (long index = low; index < high; index++) {
      Entry entry = entries.get((int) (index - firstIndex()));
      bytes += entry.getSerializedSize();
      if (bytes > maxBytes && !found.isEmpty()) {
        break;
      }
      found.add(entry);
    }
    return found;
  }

  @Override
  public long term(long index) {
    if (index == truncatedIndex) {
      return truncatedTerm;
    }
    if (index < truncatedIndex) {
      throw new CompactedException("entry " + index);
    }
    if (index > lastIndex()) {
      throw new UnavailableException("entry " + index);
    }
    return entries.get((int) (index - firstIndex())).getTerm();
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
    if (!snapshotReady || machine.index() < requestIndex || machine.index() == 0) {
      snapshotRequested = true;
      throw new SnapshotTemporarilyUnavailableException("for " + to);
    }
    ByteBuffer state = ByteBuffer.allocate(Long.BYTES).putLong(0, machine.hash());
    return Snapshot.newBuilder()
        .setData(ByteString.copyFrom(state))
        .setMetadata(
            SnapshotMetadata.newBuilder()
                .setIndex(machine.index())
                .setTerm(machine.term())
                .setConfState(machine.confState()))
        .build();
  }
}
