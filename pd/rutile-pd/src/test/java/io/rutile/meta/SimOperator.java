package io.rutile.meta;

import io.rutile.proto.pdmetapb.MemberRecord;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simulates an operator who changes the group's membership, one request at a time, and replaces a
 * member whose volume is lost. It permits only the volume losses that the fault model allows.
 */
final class SimOperator {
  static final int MIN_MEMBERS = 3;
  private static final int MAX_MEMBERS = 5;

  private final MetaSim sim;
  private Future<Void> request = CompletableFuture.completedFuture(null);
  private long nextId = MIN_MEMBERS + 1;
  private @Nullable SimMember wipedMember;
  private long replaceAtNanos;

  SimOperator(MetaSim sim) {
    this.sim = sim;
  }

  static MemberRecord record(long id, String peerUrl) {
    return MemberRecord.newBuilder().setId(id).addPeerUrls(peerUrl).build();
  }

  static String urlOf(long machine) {
    return "http://sim:" + machine;
  }

  /**
   * Returns the leader if the previous request has completed and the leader's lease is valid,
   * otherwise null.
   */
  private @Nullable SimMember leader() {
    SimMember leader = sim.leader();
    return request.isDone()
            && leader != null
            && leader.store().isLeaseValid(leader.store().leadership().term())
        ? leader
        : null;
  }

  /**
   * Adds a member. Half of the time it reuses the address of a permanently stopped member, if there
   * is one, as a rebuilt member does.
   */
  void add() {
    SimMember leader = leader();
    if (leader == null || leader.store().members().size() >= MAX_MEMBERS) {
      return;
    }
    long id = nextId++;
    String url =
        sim.members.stream()
            .map(member -> member.peerUrl)
            .filter(oldUrl ->
                sim.liveMembers().stream().noneMatch(member -> member.peerUrl.equals(oldUrl)))
            .findFirst()
            .filter(_ -> sim.random.nextBoolean())
            .orElse(urlOf(id));
    request = leader.store().addMember(record(id, url)).toCompletableFuture();
  }

  void remove(SimMember member) {
    SimMember leader = leader();
    if (leader != null && wipedMember == null && leader.store().members().size() > MIN_MEMBERS) {
      remove(leader, member);
    }
  }

  private void remove(SimMember leader, SimMember member) {
    request =
        leader
            .store()
            .removeMember(member.id)
            .thenAccept(_ -> sim.stats().removed++)
            .toCompletableFuture();
  }

  /**
   * Wipes the member's volume. Does nothing and returns false if the group could not survive the
   * loss now.
   */
  boolean loseVolume(SimMember member) {
    SimMember leader = leader();
    if (leader == null || wipedMember != null || !canLose(member, leader.voters())) {
      return false;
    }
    wipedMember = member;
    replaceAtNanos = sim.nanos() + sim.random.nextLong(1_000) * 1_000_000L;
    member.loseVolume(sim.random);
    sim.stats().lostVolumes++;
    return true;
  }

  /**
   * Whether the group can survive the loss of the member's volume. The other members must know that
   * this member has run. They must also be able to elect a leader that has applied the last
   * membership change, which is the case one round trip after that change.
   */
  private boolean canLose(SimMember member, Set<Long> voters) {
    List<SimMember> others = sim.liveMembers().stream().filter(other -> other != member).toList();
    List<SimMember> remainingVoters =
        others.stream().filter(other -> voters.contains(other.id)).toList();
    long applied =
        remainingVoters.stream()
            .filter(other -> other.voters().equals(voters))
            .mapToLong(other -> other.store().progress().applied())
            .max()
            .orElse(0);
    return voters.contains(member.id)
        && 2 * remainingVoters.size() > voters.size()
        && others.stream()
            .flatMap(other -> other.store().members().stream())
            .noneMatch(record -> record.getId() == member.id && record.getClientUrlsCount() == 0)
        && remainingVoters.stream()
            .allMatch(other -> other.voters().equals(voters) || other.lastIndex() < applied);
  }

  /** Starts the members that were added, and replaces the lost one. */
  void step() {
    SimMember leader = leader();
    if (leader == null) {
      return;
    }
    List<MemberRecord> group = leader.store().members();
    unstarted(group)
        .forEach(added -> {
          sim.members.add(new SimMember(sim, added, Bootstrap.joining(group)));
          sim.stats().joined++;
        });
    SimMember wiped = wipedMember;
    if (wiped == null) {
      if (group.size() < MIN_MEMBERS) {
        add();
      }
    } else if (leader.store().isRemoved(wiped.id)) {
      wiped.crashPermanently(sim.random);
      wipedMember = null;
    } else if (sim.nanos() >= replaceAtNanos) {
      remove(leader, wiped);
    }
  }

  private Stream<MemberRecord> unstarted(List<MemberRecord> group) {
    return group.stream()
        .filter(added -> sim.members.stream().noneMatch(member -> member.id == added.getId()));
  }

  /** Whether nothing is left to start or replace. */
  boolean isDone() {
    SimMember leader = leader();
    return leader != null
        && wipedMember == null
        && leader.store().members().size() >= MIN_MEMBERS
        && unstarted(leader.store().members()).findAny().isEmpty();
  }
}
