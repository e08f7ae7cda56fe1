package io.rutile.raft.golden;

import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.Message;
import io.rutile.raft.core.LeaderLease;
import io.rutile.raft.core.RaftConfig;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.Ready;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/** A Raft node in a script, with its storage, pending writes and unapplied entries. */
final class ScriptNode {
  private static final long TICK = 10;
  private static final int ELECTION_TICKS = 10;

  final long id;
  final MemoryStorage storage;
  final RaftConfig.Builder config;
  final ArrayDeque<Ready> pendingWrites = new ArrayDeque<>();
  final ArrayDeque<Entry> toApply = new ArrayDeque<>();
  RaftNode raft;
  private LeaderLease lease = new LeaderLease(0, 0);
  private long ticks;

  ScriptNode(long id, MemoryStorage storage, RaftConfig.Builder config) {
    this.id = id;
    this.storage = storage;
    this.config = config;
    this.raft = start();
  }

  void tick() {
    ticks++;
    raft.tick();
  }

  /** Whether this leader's lease is valid, on a clock that advances only with its ticks. */
  boolean inLease() {
    updateLease();
    return raft.isLeader()
        && raft.replication().commitToCurrentTerm()
        && lease.isValidAt(ticks * TICK);
  }

  private void updateLease() {
    if (!raft.isLeader()) {
      lease.revoke();
      return;
    }
    if (lease.term() != raft.term()) {
      lease = new LeaderLease(raft.term(), LeaderLease.length(ELECTION_TICKS, TICK));
    }
    lease.onProgress(raft, ticks * TICK);
  }

  private RaftNode start() {
    return new RaftNode(config.applied(storage.applied()).build(), storage);
  }

  /** Discards all state that is not durable, and restarts the node. */
  void restart() {
    pendingWrites.clear();
    toApply.clear();
    config.mayBeBoundByLease(true);
    raft = start();
  }

  Ready takeReady() {
    updateLease();
    Ready ready = raft.ready();
    if (ready.heartbeatRound() != 0) {
      lease.onRoundSent(ready.heartbeatRound(), ticks * TICK);
    }
    pendingWrites.add(ready);
    toApply.addAll(ready.committedEntries());
    return ready;
  }

  /** Makes the oldest write durable, and returns the messages that waited for it. */
  List<Message> persistOldest() {
    List<Message> released = new ArrayList<>(persist(pendingWrites.remove()));
    released.addAll(releaseWithoutWrites());
    return released;
  }

  /**
   * Persists the leading Readys that have nothing to write, and returns their messages. Such a
   * Ready is durable as soon as all earlier ones are.
   */
  List<Message> releaseWithoutWrites() {
    List<Message> released = new ArrayList<>();
    while (!pendingWrites.isEmpty() && !pendingWrites.getFirst().hasWrites()) {
      released.addAll(persist(pendingWrites.remove()));
    }
    return released;
  }

  private List<Message> persist(Ready ready) {
    storage.write(ready);
    raft.onPersisted(ready.number());
    if (ready.snapshot() != null) {
      raft.advanceApplied(ready.snapshot().getMetadata().getIndex());
    }
    return ready.persistedMessages();
  }

  /** Applies all committed entries, and reports each conf change. */
  List<String> applyAll() {
    List<String> lines = new ArrayList<>();
    while (!toApply.isEmpty()) {
      Entry entry = toApply.remove();
      ConfState state = raft.status().confState();
      if (entry.getEntryType() != EntryType.EntryNormal) {
        state = raft.applyConfChange(Trace.parseConfChange(entry));
        lines.add("members " + Trace.describe(state));
      }
      storage.recordApplied(entry.getIndex(), state);
      raft.advanceApplied(entry.getIndex());
    }
    return lines;
  }
}
