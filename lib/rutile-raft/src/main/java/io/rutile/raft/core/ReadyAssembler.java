package io.rutile.raft.core;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.Snapshot;
import java.util.List;

/** Builds each Ready from the changes since the last, and tracks which Readys are durable. */
final class ReadyAssembler {
  private final PeerState peer;
  private final Elections elections;
  private final Replication replication;
  private final Reads reads;

  private long lastNumber;
  private long lastPersisted;

  // The soft and hard state as of the last Ready.
  private long leaderId;
  private RaftRole role = RaftRole.FOLLOWER;
  private long term;
  private long vote;
  private long commit;

  /**
   * The number of the Ready that carries {@link #vote}, or 0 once that vote is durable. Older votes
   * no longer matter.
   */
  private long voteReadyNumber;

  ReadyAssembler(PeerState peer, Elections elections, Replication replication, Reads reads) {
    this.peer = peer;
    this.elections = elections;
    this.replication = replication;
    this.reads = reads;
    this.term = peer.term();
    this.vote = peer.vote();
    this.commit = peer.log.committed();
  }

  boolean hasReady() {
    if (peer.role instanceof Leader leader && (leader.appendsDue || leader.heartbeatDue)) {
      return true;
    }
    return !peer.outbox.isEmpty()
        || peer.log.hasUnwritten()
        || peer.log.hasEntriesToApply(lastApplicable())
        || peer.hasReadStates()
        || hardStateChanged()
        || softStateChanged();
  }

  private long lastApplicable() {
    long persisted = peer.log.persisted();
    return peer.role instanceof Leader leader
        ? leader.applyAhead.lastApplicable(persisted)
        : persisted;
  }

  private boolean softStateChanged() {
    return role != peer.role.kind() || leaderId != peer.leaderId();
  }

  private boolean voteChanged() {
    return term != peer.term() || vote != peer.vote();
  }

  private boolean hardStateChanged() {
    return voteChanged() || commit != peer.log.committed();
  }

  Ready ready() {
    long heartbeatRound = 0;
    if (peer.role instanceof Leader leader) {
      replication.sendDueAppends(leader);
      heartbeatRound = reads.sendHeartbeatsIfDue(leader);
    }
    long number = ++lastNumber;
    boolean voteChanged = voteChanged();
    HardState hardState = hardStateChanged() ? takeHardState(number, voteChanged) : null;
    SoftState newSoftState = softStateChanged() ? takeSoftState() : null;
    Snapshot snapshot = peer.log.snapshotToWrite();
    List<Entry> entries = peer.log.entriesToWrite();
    peer.log.markHandedOver(number);
    List<Entry> committed =
        peer.log.entriesToApply(lastApplicable(), peer.config.maxCommittedSizePerReady());
    replication.reduceUncommittedSize(committed);
    List<Message> messages = peer.outbox.take();
    return new Ready(
        number,
        newSoftState,
        hardState,
        peer.takeReadStates(),
        entries,
        snapshot,
        committed,
        messages,
        peer.outbox.takeAfterWrite(),
        voteChanged || snapshot != null || !entries.isEmpty(),
        heartbeatRound);
  }

  private HardState takeHardState(long number, boolean voteChanged) {
    term = peer.term();
    vote = peer.vote();
    commit = peer.log.committed();
    if (voteChanged) {
      voteReadyNumber = number;
    }
    return HardState.newBuilder().setTerm(term).setVote(vote).setCommit(commit).build();
  }

  private SoftState takeSoftState() {
    leaderId = peer.leaderId();
    role = peer.role.kind();
    return new SoftState(leaderId, role);
  }

  void onPersisted(long number) {
    if (number > lastNumber) {
      throw new IllegalArgumentException(
          "Ready " + number + " cannot be durable, the last one is " + lastNumber);
    }
    if (number <= lastPersisted) {
      return;
    }
    lastPersisted = number;
    if (peer.log.onPersisted(number) && peer.role instanceof Leader leader) {
      replication.onPersisted(leader);
    }
    if (voteReadyNumber != 0 && voteReadyNumber <= number) {
      voteReadyNumber = 0;
      elections.onVoteDurable(term, vote);
    }
  }
}
