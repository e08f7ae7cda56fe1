package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.ConfChangeSingle;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.eraftpb.ConfChangeV2;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaCommand;
import io.rutile.raft.core.PeerProgress;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftNode;
import io.rutile.raft.tracker.ProgressState;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Carries out membership changes, learner promotion and leader transfers.
 *
 * <p>A new member starts as a learner and is promoted once it has caught up, so that only running
 * members raise the quorum. A removal is rejected if the remaining active voters would not be a
 * quorum.
 *
 * <p>Owned by: the store's thread. Except for {@link #tick}, called only on the leader.
 */
final class MembershipChanges {
  /** The maximum number of entries by which a learner may lag when it is promoted. */
  private static final long MAX_PROMOTION_LAG_ENTRIES = 100;

  /** How long to look for a transfer target. A live member responds within two ticks. */
  private static final int TRANSFEREE_SEARCH_TICKS = 10;

  /** How long a leader waits for its lease after a transfer has timed out. */
  private static final int MAX_TICKS_WITHOUT_LEASE = 5;

  private static final int MAX_MEMBERS = 64;

  private final long selfId;
  private final RaftNode node;
  private final MetaMachine machine;
  private final PendingWrites pending;
  private long transferee;
  private int transfereeSearchTicks;
  private int ticksWithoutLease;

  MembershipChanges(long selfId, RaftNode node, MetaMachine machine, PendingWrites pending) {
    this.selfId = selfId;
    this.node = node;
    this.machine = machine;
    this.pending = pending;
  }

  /** Adds or removes a member. Always completes {@code done}. */
  void change(MemberRecord record, CompletableFuture<Object> done) {
    MetaStoreException error =
        record.getRemoved() ? checkRemoval(record.getId()) : checkAddition(record);
    if (error != null) {
      done.completeExceptionally(error);
      return;
    }
    long sequence = pending.add(done);
    MetaCommand command =
        MetaCommand.newBuilder()
            .setProposer(selfId)
            .setSequence(sequence)
            .setMember(record)
            .build();
    ConfChangeType type =
        record.getRemoved() ? ConfChangeType.RemoveNode : ConfChangeType.AddLearnerNode;
    try {
      propose(type, record.getId(), command.toByteString());
    } catch (ProposalDroppedException e) {
      MetaStoreException.Kind kind =
          e.reason() == ProposalDroppedException.Reason.INVALID_CONF_CHANGE
              ? MetaStoreException.Kind.MEMBER
              : MetaStoreException.Kind.BUSY;
      String text = "etcdserver: cannot change members now: " + e.reason();
      pending.fail(sequence, new MetaStoreException(kind, text));
    }
  }

  private void propose(ConfChangeType type, long memberId, ByteString context) {
    node.proposeConfChange(
        ByteString.EMPTY,
        ConfChangeV2.newBuilder()
            .addChanges(ConfChangeSingle.newBuilder().setChangeType(type).setNodeId(memberId))
            .setContext(context)
            .build());
  }

  private static MetaStoreException memberError(String text) {
    return new MetaStoreException(MetaStoreException.Kind.MEMBER, text);
  }

  private @Nullable MetaStoreException checkAddition(MemberRecord record) {
    if (machine.members().size() >= MAX_MEMBERS) {
      return memberError("etcdserver: too many members; remove those that never started");
    }
    for (MemberRecord member : machine.members()) {
      if (member.getId() == record.getId()) {
        return memberError("etcdserver: member ID already exist");
      }
      if (member.getPeerUrlsList().stream().anyMatch(record.getPeerUrlsList()::contains)) {
        return memberError("etcdserver: Peer URLs already exists");
      }
    }
    return null;
  }

  private @Nullable MetaStoreException checkRemoval(long memberId) {
    if (machine.member(memberId) == null) {
      return MetaMachine.memberNotFound();
    }
    long remaining = 0;
    long active = 0;
    for (PeerProgress member : node.status().progress()) {
      if (!member.learner() && member.id() != memberId) {
        remaining++;
        active += member.id() == selfId || member.recentActive() ? 1 : 0;
      }
    }
    return active > remaining / 2
        ? null
        : memberError("etcdserver: re-configuration failed due to not enough started members");
  }

  /**
   * Promotes one learner that lags by at most {@link #MAX_PROMOTION_LAG_ENTRIES}. The learner must
   * have published its name and URLs, because until then it can be replaced by any process that
   * joins at its peer URL with an empty directory.
   */
  void promoteLearner() {
    if (node.status().confState().getLearnersCount() == 0 || node.replication().hasPendingConf()) {
      return;
    }
    for (PeerProgress member : node.status().progress()) {
      if (member.learner()
          && machine.hasStarted(member.id())
          && member.recentActive()
          && member.state() == ProgressState.REPLICATE
          && member.match() + MAX_PROMOTION_LAG_ENTRIES >= node.lastIndex()) {
        try {
          propose(ConfChangeType.AddNode, member.id(), ByteString.EMPTY);
        } catch (ProposalDroppedException e) {
          // Retried at the next check.
        }
        return;
      }
    }
  }

  /**
   * Transfers leadership to {@code memberId}, or to the most up-to-date voter if it is 0. Writes
   * are blocked during a transfer, so an inactive member is never chosen. A new leader has not
   * heard from every member yet, so this retries for a few ticks.
   */
  void transfer(long memberId) {
    transferee = memberId;
    transfereeSearchTicks = TRANSFEREE_SEARCH_TICKS;
    tryTransfer();
  }

  private void tryTransfer() {
    node.status().progress().stream()
        .filter(member -> member.id() != selfId && !member.learner() && member.recentActive())
        .filter(member -> transferee == 0 || member.id() == transferee)
        .max(Comparator.comparingLong(PeerProgress::match))
        .ifPresent(member -> {
          transfereeSearchTicks = 0;
          node.transferLeader(member.id());
        });
  }

  void tick() {
    if (transfereeSearchTicks > 0) {
      transfereeSearchTicks--;
      tryTransfer();
    }
    stepDownIfLeaseLost();
  }

  /**
   * Steps down if the lease stays revoked after a failed transfer. The lease is restored only once
   * every voter has acknowledged a later entry, which never happens while a voter is down. PD
   * cannot serve without a lease, and a new term also cancels the transfer.
   */
  private void stepDownIfLeaseLost() {
    if (!node.isLeaseRevoked()) {
      ticksWithoutLease = 0;
    } else if (node.leaderTransferee() == 0 && ++ticksWithoutLease >= MAX_TICKS_WITHOUT_LEASE) {
      node.elections().stepDown();
    }
  }

  static boolean contains(ConfState conf, long memberId) {
    return List.of(
            conf.getVotersList(),
            conf.getVotersOutgoingList(),
            conf.getLearnersList(),
            conf.getLearnersNextList())
        .stream()
        .anyMatch(ids -> ids.contains(memberId));
  }
}
