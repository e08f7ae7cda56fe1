package io.rutile.verify.raft;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.SnapshotMetadata;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.core.ReadState;
import io.rutile.raft.core.Ready;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Checks Raft's safety properties (figure 3 of the paper), and those of leases and ReadIndex. It
 * has a global view of all nodes and disks.
 */
final class SimChecker {
  private record Position(long term, long index) {}

  private record Contents(long previousTerm, ByteString data, int type) {}

  private record Committed(long term, ByteString data) {}

  /** The terms of a node's in-memory log, starting with the entry before its first one. */
  private record TermLog(long start, List<Long> terms) {
    /**
     * Sets the term at an index, truncates later entries, and returns the previous entry's term.
     */
    long put(long index, long term) {
      int slot = (int) (index - start);
      terms.subList(slot, terms.size()).clear();
      terms.add(term);
      return terms.get(slot - 1);
    }
  }

  /** The number of most recently committed entries that a new leader is checked to have. */
  private static final int COMPLETENESS_WINDOW = 300;

  private final List<SimNode> nodes;
  private final Map<Long, Long> leaderOfTerm = new HashMap<>();
  private final Map<Position, Contents> entries = new HashMap<>();
  private final TreeMap<Long, Committed> committed = new TreeMap<>();
  private final Map<Position, Long> votes = new HashMap<>();
  private final Map<Long, Long> machineHashes = new HashMap<>();
  private final Map<ByteString, Long> readFloors = new HashMap<>();
  private final Map<Long, Long> lastCommit = new HashMap<>();
  private final Map<Long, TermLog> logs = new HashMap<>();
  private long highestCommit;
  private long reads;

  SimChecker(List<SimNode> nodes) {
    this.nodes = nodes;
    nodes.forEach(this::onStart);
  }

  static void require(boolean condition, String rule, Object... details) {
    if (!condition) {
      throw new SimViolation(rule + ": " + List.of(details));
    }
  }

  long highestCommit() {
    return highestCommit;
  }

  long reads() {
    return reads;
  }

  int terms() {
    return leaderOfTerm.size();
  }

  /** Called when a node starts from its disk. */
  void onStart(SimNode node) {
    List<Long> terms = new ArrayList<>();
    long start = node.disk.firstIndex() - 1;
    for (long index = start; index <= node.disk.lastIndex(); index++) {
      terms.add(node.disk.term(index));
    }
    logs.put(node.id, new TermLog(start, terms));
    lastCommit.remove(node.id);
  }

  private TermLog logOf(long id) {
    return Objects.requireNonNull(logs.get(id));
  }

  /** Must be called after every step of a node. */
  void onStep(SimNode node) {
    RaftNode raft = node.raft();
    if (raft.isLeader()) {
      Long existing = leaderOfTerm.putIfAbsent(raft.term(), node.id);
      require(
          existing == null || existing == node.id, "two leaders in a term", raft.term(), node.id);
      if (existing == null) {
        checkElected(node);
        checkLeaderIsComplete(node);
      }
    }
    checkCommit(node, raft);
  }

  private void checkElected(SimNode leader) {
    ConfState members = leader.raft().status().confState();
    long term = leader.raft().term();
    require(
        leader.disk.hardState().getTerm() == term && leader.disk.hardState().getVote() == leader.id,
        "leader whose own vote is not durable",
        leader.id,
        term);
    require(
        hasVoteQuorum(members.getVotersList(), term, leader.id)
            && hasVoteQuorum(members.getVotersOutgoingList(), term, leader.id),
        "leader without the votes of a quorum",
        leader.id,
        term);
  }

  private boolean hasVoteQuorum(List<Long> voters, long term, long candidate) {
    long granted =
        voters.stream()
            .filter(voter -> voter == candidate || votedFor(candidate, term, voter))
            .count();
    return voters.isEmpty() || 2 * granted > voters.size();
  }

  private boolean votedFor(long candidate, long term, long voter) {
    return votes.getOrDefault(new Position(term, voter), 0L) == candidate;
  }

  private void checkLeaderIsComplete(SimNode leader) {
    for (Map.Entry<Long, Committed> entry :
        committed.tailMap(highestCommit - COMPLETENESS_WINDOW).entrySet()) {
      require(
          entry.getValue().term() >= leader.raft().term()
              || leader.disk.contains(entry.getKey(), entry.getValue().term()),
          "leader lacks a committed entry",
          leader.id,
          leader.raft().term(),
          entry.getKey());
    }
  }

  private void checkCommit(SimNode node, RaftNode raft) {
    long commit = raft.commitIndex();
    long before = lastCommit.getOrDefault(node.id, 0L);
    require(commit >= before, "commit index went back", node.id, before, commit);
    if (commit > before) {
      lastCommit.put(node.id, commit);
      if (raft.isLeader()) {
        checkDurableOnQuorum(raft, node.id, commit);
      }
      highestCommit = Math.max(highestCommit, commit);
    }
  }

  private void checkDurableOnQuorum(RaftNode raft, long leader, long index) {
    ConfState members = raft.status().confState();
    TermLog log = logOf(leader);
    int slot = (int) (index - log.start());
    require(slot < log.terms().size(), "committed an index beyond the leader's log", leader, index);
    long term = log.terms().get(slot);
    require(term == raft.term(), "committed an older term by counting", leader, term, index);
    require(
        isDurableOnQuorum(members.getVotersList(), index, term)
            && isDurableOnQuorum(members.getVotersOutgoingList(), index, term),
        "committed without being durable on a quorum",
        leader,
        term,
        index);
  }

  private boolean isDurableOnQuorum(List<Long> voters, long index, long term) {
    int holders = 0;
    for (SimNode node : nodes) {
      holders += voters.contains(node.id) && node.disk.contains(index, term) ? 1 : 0;
    }
    return voters.isEmpty() || 2 * holders > voters.size();
  }

  /** Checks the new entries, committed entries and read states of a Ready. */
  void onReady(SimNode node, Ready ready) {
    if (ready.snapshot() != null) {
      SnapshotMetadata meta = ready.snapshot().getMetadata();
      logs.put(node.id, new TermLog(meta.getIndex(), new ArrayList<>(List.of(meta.getTerm()))));
    }
    for (Entry entry : ready.entries()) {
      checkLogMatching(node, entry);
    }
    for (Entry entry : ready.committedEntries()) {
      Committed actual = new Committed(entry.getTerm(), entry.getData());
      Committed existing = committed.putIfAbsent(entry.getIndex(), actual);
      require(
          existing == null || existing.equals(actual),
          "two entries committed at one index",
          entry.getIndex(),
          node.id);
      checkApplicable(node, entry);
    }
    for (ReadState read : ready.readStates()) {
      checkRead(node, read);
    }
  }

  /** Only a leader may apply an entry before persisting it, and never a conf change. */
  private static void checkApplicable(SimNode node, Entry entry) {
    require(
        node.disk.contains(entry.getIndex(), entry.getTerm())
            || (node.raft().isLeader() && entry.getEntryType() == EntryType.EntryNormal),
        "applied before it was durable",
        node.id,
        entry.getIndex());
  }

  /**
   * Log Matching, by induction: entries with the same term and index are equal, and so are their
   * predecessors' terms.
   */
  private void checkLogMatching(SimNode node, Entry entry) {
    long previousTerm = logOf(node.id).put(entry.getIndex(), entry.getTerm());
    Contents actual = new Contents(previousTerm, entry.getData(), entry.getEntryTypeValue());
    Contents existing =
        entries.putIfAbsent(new Position(entry.getTerm(), entry.getIndex()), actual);
    require(
        existing == null || existing.equals(actual),
        "logs do not match",
        node.id,
        entry.getTerm(),
        entry.getIndex());
  }

  /** Records the current commit index as the lowest valid read index for this request. */
  void onReadRequested(ByteString context) {
    readFloors.put(context, highestCommit);
  }

  private void checkRead(SimNode node, ReadState read) {
    checkRead(node, read.requestContext(), read.index());
  }

  /** Checks a read that is served at {@code index}. */
  void checkRead(SimNode node, ByteString context, long index) {
    Long floor = readFloors.get(context);
    require(
        floor != null && index >= floor,
        "stale read index",
        node.id,
        index,
        floor == null ? "unknown request" : floor);
    reads++;
  }

  /** Checks that an outgoing vote agrees with the sender's earlier votes. */
  void onSent(Message message) {
    switch (message.getMsgType()) {
      case MsgRequestVote -> checkVote(message, message.getFrom());
      case MsgRequestVoteResponse -> {
        if (!message.getReject()) {
          checkVote(message, message.getTo());
        }
      }
      default -> {}
    }
  }

  private void checkVote(Message message, long candidate) {
    Long earlier = votes.putIfAbsent(new Position(message.getTerm(), message.getFrom()), candidate);
    require(
        earlier == null || earlier == candidate,
        "two votes in a term",
        message.getFrom(),
        message.getTerm());
  }

  /** Checks that state machines at the same index are equal. */
  void onApplied(SimNode node) {
    Long existing = machineHashes.putIfAbsent(node.machine().index(), node.machine().hash());
    require(
        existing == null || existing == node.machine().hash(),
        "state machines differ",
        node.id,
        node.machine().index());
  }

  /** Checks that no leader holds a lease while a later term has a leader. */
  void checkLeases(long now) {
    long latestTerm = 0;
    for (SimNode node : nodes) {
      if (node.isUp() && node.raft().isLeader()) {
        latestTerm = Math.max(latestTerm, node.raft().term());
      }
    }
    for (SimNode node : nodes) {
      if (node.inLease(now)) {
        require(
            node.raft().term() >= latestTerm,
            "lease of a deposed leader",
            node.id,
            node.raft().term(),
            latestTerm);
      }
    }
  }
}
