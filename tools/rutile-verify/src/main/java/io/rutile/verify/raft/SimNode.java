package io.rutile.verify.raft;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeV2;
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
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** A simulated Raft node. Only its disk survives a crash. */
final class SimNode {
  final long id;
  final SimDisk disk;
  final int tickInterval;
  private final SimOptions options;
  private final RandomGenerator random;

  /** Incremented by each crash, so that events for an earlier incarnation are ignored. */
  int incarnation;

  long pausedUntil;
  long diskHangsUntil;
  int missedTicks;
  private @Nullable RaftNode raft;
  private final ArrayDeque<Ready> pendingWrites = new ArrayDeque<>();
  private final ArrayDeque<Entry> unapplied = new ArrayDeque<>();
  private SimDisk.StateMachine machine;
  private LeaderLease lease = new LeaderLease(0, 0);

  /** This node's proposals in the lease's term that are not known to be committed. */
  private final ArrayDeque<Proposal> proposals = new ArrayDeque<>();

  private record Proposal(long index, long localTime) {}

  SimNode(long id, SimDisk disk, int tickInterval, SimOptions options, RandomGenerator random) {
    this.id = id;
    this.disk = disk;
    this.tickInterval = tickInterval;
    this.options = options;
    this.random = random;
    this.machine = disk.machine();
    start(false);
  }

  boolean isUp() {
    return raft != null;
  }

  RaftNode raft() {
    RaftNode running = raft;
    if (running == null) {
      throw new IllegalStateException("node " + id + " is down");
    }
    return running;
  }

  SimDisk.StateMachine machine() {
    return machine;
  }

  void start(boolean ranBefore) {
    disk.recover();
    machine = disk.machine();
    RaftConfig.Builder config =
        RaftConfig.builder(id, random)
            .electionTicks(SimOptions.ELECTION_TICKS)
            .heartbeatTicks(2)
            .applied(machine.index())
            .preVote(options.preVote())
            .checkQuorum(options.checkQuorum())
            .skipBroadcastCommit(options.skipBroadcastCommit())
            .mayBeBoundByLease(ranBefore);
    if (options.smallLimits()) {
      config
          .maxInflightMessages(2)
          .maxSizePerMessage(40)
          .maxInflightBytes(100)
          .maxUncommittedSize(200)
          .maxCommittedSizePerReady(30);
    }
    raft = new RaftNode(config.build(), disk);
  }

  /**
   * Discards all in-memory state, a suffix of the in-flight writes, and possibly unsynced state.
   */
  void crash() {
    int persistedCount = random.nextInt(pendingWrites.size() + 1);
    for (int i = 0; i < persistedCount; i++) {
      disk.write(pendingWrites.remove());
    }
    disk.crash(random.nextBoolean());
    pendingWrites.clear();
    unapplied.clear();
    proposals.clear();
    lease.revoke();
    raft = null;
    incarnation++;
  }

  Ready takeReady(long now) {
    raft().applyControl().setApplyAheadLimit(options.applyAhead());
    Ready ready = raft().ready();
    if (ready.heartbeatRound() != 0) {
      lease.onRoundSent(ready.heartbeatRound(), localTime(now));
    }
    pendingWrites.add(ready);
    unapplied.addAll(ready.committedEntries());
    return ready;
  }

  /** The node's local time, which drifts with its tick interval. */
  private long localTime(long now) {
    return now * SimOptions.TICK / tickInterval;
  }

  void propose(ByteString data, long now) {
    long index = raft().propose(ByteString.EMPTY, data);
    proposals.add(new Proposal(index, localTime(now)));
  }

  /** Updates the lease from the Raft state, as a store does. */
  void updateLease(long now) {
    RaftNode node = raft();
    if (!node.isLeader()) {
      lease.revoke();
      proposals.clear();
      return;
    }
    if (lease.term() != node.term()) {
      proposals.removeIf(proposal -> proposal.index() <= node.commitIndex());
      lease =
          new LeaderLease(
              node.term(), LeaderLease.length(SimOptions.ELECTION_TICKS, SimOptions.TICK));
    }
    lease.onProgress(node, localTime(now));
    while (!proposals.isEmpty() && proposals.getFirst().index() <= node.commitIndex()) {
      lease.onCommitted(node, proposals.removeFirst().localTime());
    }
  }

  /** Whether a store would serve a lease read here. */
  boolean inLease(long now) {
    return options.lease()
        && isUp()
        && raft().isLeader()
        && raft().replication().commitToCurrentTerm()
        && lease.term() == raft().term()
        && lease.isValidAt(localTime(now));
  }

  boolean isWriting() {
    return !pendingWrites.isEmpty();
  }

  Ready nextWrite() {
    return pendingWrites.getFirst();
  }

  /** Persists the oldest Ready, and returns the messages that were waiting for it. */
  List<Message> finishWrite() {
    Ready ready = pendingWrites.remove();
    disk.write(ready);
    if (ready.snapshot() != null) {
      machine = disk.machine();
      unapplied.removeIf(entry -> entry.getIndex() <= machine.index());
    }
    return ready.persistedMessages();
  }

  boolean isApplying() {
    return !unapplied.isEmpty();
  }

  /** Applies up to {@code count} entries and returns them. */
  List<Entry> apply(int count) {
    List<Entry> applied = new ArrayList<>();
    while (applied.size() < count && !unapplied.isEmpty()) {
      Entry entry = unapplied.remove();
      ConfState members = machine.confState();
      if (entry.getEntryType() != EntryType.EntryNormal) {
        members = raft().applyConfChange(parseConfChange(entry));
      }
      machine =
          new SimDisk.StateMachine(
              entry.getIndex(), entry.getTerm(), hashAfter(machine.hash(), entry), members);
      raft().advanceApplied(entry.getIndex());
      applied.add(entry);
    }
    return applied;
  }

  static long hashAfter(long hash, Entry entry) {
    long mixed = hash * 31 + entry.getTerm();
    mixed = mixed * 31 + entry.getIndex();
    return mixed * 31 + entry.getData().hashCode();
  }

  private static ConfChangeV2 parseConfChange(Entry entry) {
    try {
      return ConfChangeV2.parseFrom(entry.getData());
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }
}
