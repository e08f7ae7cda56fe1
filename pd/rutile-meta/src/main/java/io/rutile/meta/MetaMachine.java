package io.rutile.meta;

import io.rutile.base.clock.Clock;
import io.rutile.proto.eraftpb.ConfState;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.MetaCommand;
import io.rutile.proto.pdmetapb.MetaSnapshot;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine of PD's metadata store: keys, leases, members, and the last leader
 * claim (the command that a leader proposes at the start of its term).
 *
 * <p>Owned by: the store's thread. Any thread may register watches, and read the keys, leases,
 * members and removed members.
 */
final class MetaMachine {
  private final MvccState state;
  private final WatchRegistry watches;
  private final TreeMap<Long, MemberRecord> members = new TreeMap<>();
  private final TreeSet<Long> removedMembers = new TreeSet<>();
  private volatile List<MemberRecord> publishedMembers = List.of();
  private volatile Set<Long> publishedRemovals = Set.of();
  private int startedMembers;
  private long appliedIndex;
  private long appliedTerm;
  private long leaderTerm;
  private long leaderId;

  MetaMachine(Clock clock, MetaSnapshot base) {
    this.state = new MvccState(clock);
    this.watches = new WatchRegistry(state);
    restore(base);
  }

  MvccState state() {
    return state;
  }

  WatchRegistry watches() {
    return watches;
  }

  List<MemberRecord> members() {
    return publishedMembers;
  }

  /** Returns how many members have published their client URLs. */
  int startedMembers() {
    return startedMembers;
  }

  /** Returns whether the member was permanently removed. Any thread. */
  boolean isRemoved(long id) {
    return publishedRemovals.contains(id);
  }

  @Nullable MemberRecord member(long id) {
    return members.get(id);
  }

  long appliedIndex() {
    return appliedIndex;
  }

  void setApplied(long index, long term) {
    appliedIndex = index;
    appliedTerm = term;
  }

  /** Returns whether the last applied leader claim came from {@code member} in {@code term}. */
  boolean isClaimedBy(long member, long term) {
    return leaderId == member && leaderTerm == term;
  }

  /**
   * Applies one command.
   *
   * @return the response for its proposer
   * @throws MetaStoreException if the command is rejected, which changes nothing, or if its
   *     response is too large
   */
  @Nullable Object apply(MetaCommand command) {
    return switch (command.getCommandCase()) {
      case TXN -> state.txn(command.getTxn(), watches::publish);
      case LEASE_GRANT -> state.grant(command.getLeaseGrant());
      case LEASE_REVOKE -> {
        state.revoke(command.getLeaseRevoke().getID(), watches::publish);
        yield null;
      }
      case COMPACTION -> {
        state.compact(command.getCompaction().getRevision());
        yield null;
      }
      case MEMBER -> {
        updateMember(command.getMember());
        yield null;
      }
      case LEADER_CLAIM -> {
        leaderTerm = command.getLeaderClaim().getTerm();
        leaderId = command.getProposer();
        yield null;
      }
      case COMMAND_NOT_SET -> null;
    };
  }

  /** Updates a member. Only a conf change adds members, so this cannot bring back a removed one. */
  private void updateMember(MemberRecord record) {
    if (!members.containsKey(record.getId())) {
      throw memberNotFound();
    }
    putMember(record);
  }

  static MetaStoreException memberNotFound() {
    return new MetaStoreException(MetaStoreException.Kind.MEMBER, "etcdserver: member not found");
  }

  /** Applies the member record of a conf change. */
  void changeMember(MemberRecord record) {
    if (record.getRemoved()) {
      members.remove(record.getId());
      removedMembers.add(record.getId());
      publishMembers();
    } else {
      removedMembers.remove(record.getId());
      putMember(record);
    }
  }

  private void publishMembers() {
    publishedMembers = List.copyOf(members.values());
    publishedRemovals = Set.copyOf(removedMembers);
    startedMembers = (int) members.keySet().stream().filter(this::hasStarted).count();
  }

  /** Returns whether the member has published its client URLs. */
  boolean hasStarted(long id) {
    MemberRecord member = members.get(id);
    return member != null && member.getClientUrlsCount() > 0;
  }

  private void putMember(MemberRecord record) {
    MemberRecord existing = members.get(record.getId());
    MemberRecord.Builder merged = record.toBuilder();
    if (existing != null && record.getPeerUrlsCount() == 0) {
      merged.addAllPeerUrls(existing.getPeerUrlsList());
    }
    members.put(record.getId(), merged.build());
    publishMembers();
  }

  MetaSnapshot snapshot(ConfState confState) {
    MetaSnapshot.Builder snapshot =
        MetaSnapshot.newBuilder()
            .setAppliedIndex(appliedIndex)
            .setAppliedTerm(appliedTerm)
            .setLeaderTerm(leaderTerm)
            .setLeaderId(leaderId)
            .setConfState(confState)
            .addAllMembers(members.values())
            .addAllRemovedMembers(removedMembers);
    state.save(snapshot);
    return snapshot.build();
  }

  /** Replaces the state with a snapshot, and catches up the watches. */
  void restore(MetaSnapshot snapshot) {
    state.restore(snapshot);
    members.clear();
    for (MemberRecord member : snapshot.getMembersList()) {
      members.put(member.getId(), member);
    }
    removedMembers.clear();
    removedMembers.addAll(snapshot.getRemovedMembersList());
    publishMembers();
    appliedIndex = snapshot.getAppliedIndex();
    appliedTerm = snapshot.getAppliedTerm();
    leaderTerm = snapshot.getLeaderTerm();
    leaderId = snapshot.getLeaderId();
    watches.onRestored();
  }
}
