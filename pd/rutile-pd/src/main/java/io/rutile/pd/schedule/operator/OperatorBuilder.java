package io.rutile.pd.schedule.operator;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the steps that take a region from its current peers to the target peers without losing its
 * quorum. New peers join as learners and catch up first. With joint consensus, outgoing voters are
 * demoted in the same change that promotes the new ones. They are removed last. An outgoing leader
 * transfers leadership beforehand.
 *
 * <p>The builder itself checks whether a store may take a peer or the leader, so that no caller can
 * forget to.
 */
public final class OperatorBuilder {
  /** The constraints that the stores' states impose. */
  public interface Stores {
    /** Whether the region's leader may move to the store. */
    boolean mayLead(long store);

    /** Whether a peer may be added to the store. */
    boolean mayTakePeer(long store);

    /** The store's leader count once the running operators finish. */
    int leaders(long store);
  }

  private final String description;
  private final OperatorKind kind;
  private final RegionInfo region;
  private final LongSupplier ids;
  private final boolean joint;
  private final Stores stores;
  private final Map<Long, PeerRole> target = new TreeMap<>();
  private LongPredicate mayLead = store -> true;
  private long targetLeader;
  private boolean shouldEvictLeader;
  private @Nullable Peer corruptPeer;

  /**
   * @param ids supplies new peer IDs, or 0 if none is available, in which case nothing is built
   * @param joint whether joint consensus is enabled
   */
  public OperatorBuilder(
      String description,
      OperatorKind kind,
      RegionInfo region,
      LongSupplier ids,
      boolean joint,
      Stores stores) {
    this.description = description;
    this.kind = kind;
    this.region = region;
    this.ids = ids;
    this.joint = joint;
    this.stores = stores;
    for (Peer peer : region.peers()) {
      target.put(peer.getStoreId(), RegionInfo.isLearner(peer) ? PeerRole.Learner : PeerRole.Voter);
    }
  }

  public OperatorBuilder addVoter(long store) {
    target.put(store, PeerRole.Voter);
    return this;
  }

  public OperatorBuilder addLearner(long store) {
    target.put(store, PeerRole.Learner);
    return this;
  }

  public OperatorBuilder remove(long store) {
    target.remove(store);
    return this;
  }

  /**
   * Removes the store's peer. If the store is being removed and has the leader, leadership is
   * transferred first; otherwise that store would have to send the snapshots of all the regions
   * that it leads.
   */
  public OperatorBuilder evacuate(long store) {
    shouldEvictLeader |= store == region.leaderStoreId() && !stores.mayTakePeer(store);
    return remove(store);
  }

  /**
   * Removes the store's corrupt peer. The operator is canceled if the store stops reporting the
   * peer as corrupt.
   */
  public OperatorBuilder removeCorrupt(long store) {
    corruptPeer = region.peerOnStore(store);
    return remove(store);
  }

  public OperatorBuilder leader(long store) {
    targetLeader = store;
    return this;
  }

  /**
   * Transfers leadership to the best other voter, before any other step if that peer is already a
   * voter.
   */
  public OperatorBuilder evictLeader() {
    shouldEvictLeader = true;
    return this;
  }

  /**
   * Further restricts the stores that may become leader, if the current leader must move and no
   * target is set.
   */
  public OperatorBuilder mayLead(LongPredicate stores) {
    mayLead = stores;
    return this;
  }

  /** Whether the stores may take the new peers, and some voter can lead afterwards. */
  public boolean isFeasible() {
    for (long store : target.keySet()) {
      if (region.peerOnStore(store) == null && !stores.mayTakePeer(store)) {
        return false;
      }
    }
    return !leaders().isEmpty();
  }

  /**
   * Returns the operator, or null if there is nothing to do, the target is {@linkplain #isFeasible
   * infeasible}, or no peer ID is available.
   */
  public @Nullable Operator build() {
    if (!isFeasible()) {
      return null;
    }
    List<Peer> added = new ArrayList<>();
    List<Peer> promoted = new ArrayList<>();
    List<Peer> demoted = new ArrayList<>();
    List<Peer> removed = new ArrayList<>();
    diffPeers(added, promoted, demoted, removed);
    if (added.stream().anyMatch(peer -> peer.getId() == 0)) {
      return null;
    }
    List<OperatorStep> steps = new ArrayList<>();
    List<Long> leaders = leaders();
    OperatorStep.MoveLeader transfer =
        leaders.getFirst() == region.leaderStoreId()
            ? null
            : new OperatorStep.MoveLeader(
                region.leaderStoreId(),
                leaders.getFirst(),
                List.copyOf(leaders.subList(1, leaders.size())));
    if (transfer != null && shouldEvictLeader && isHealthyVoter(transfer.toStore())) {
      steps.add(transfer);
      transfer = null;
    }
    for (Peer peer : added) {
      steps.add(new OperatorStep.AddLearner(peer.getStoreId(), peer.getId()));
    }
    if (joint && promoted.size() + demoted.size() > 1) {
      addJointSteps(steps, promoted, demoted, transfer);
    } else {
      addSimpleSteps(steps, promoted, demoted, transfer);
    }
    for (Peer peer : removed) {
      steps.add(new OperatorStep.RemovePeer(peer.getStoreId(), peer.getId()));
    }
    return steps.isEmpty() ? null : new Operator(description, kind, region, steps, corruptPeer);
  }

  private void diffPeers(
      List<Peer> added, List<Peer> promoted, List<Peer> demoted, List<Peer> removed) {
    target.forEach((store, role) -> {
      Peer peer = region.peerOnStore(store);
      if (peer == null) {
        Peer newPeer = Peer.newBuilder().setId(ids.getAsLong()).setStoreId(store).build();
        added.add(newPeer);
        if (role == PeerRole.Voter) {
          promoted.add(newPeer);
        }
      } else if (role == PeerRole.Voter && RegionInfo.isLearner(peer)) {
        promoted.add(peer);
      } else if (role == PeerRole.Learner && !RegionInfo.isLearner(peer)) {
        demoted.add(peer);
      }
    });
    // Demote a voter before removing it. A demoted voter keeps its data until the remaining voters
    // have committed its removal on their own. It also still responds to vote requests, which the
    // remaining voters need if they crash and forget a change that lowers the quorum.
    int remainingVoters = Collections.frequency(target.values(), PeerRole.Voter);
    boolean lowersQuorum = remainingVoters / 2 < region.voters().size() / 2;
    boolean shouldDemoteFirst =
        joint && (!promoted.isEmpty() || kind != OperatorKind.ADMIN || lowersQuorum);
    for (Peer peer : region.peers()) {
      if (!target.containsKey(peer.getStoreId())) {
        removed.add(peer);
        if (shouldDemoteFirst && !RegionInfo.isLearner(peer)) {
          demoted.add(peer);
        }
      }
    }
  }

  /**
   * The candidates for the final leader, best first: the requested store, else the current leader,
   * else the existing voters, else the new ones. Stores with fewer leaders are preferred.
   */
  private List<Long> leaders() {
    long currentLeader = region.leaderStoreId();
    if (targetLeader != 0) {
      boolean allowed = targetLeader == currentLeader || stores.mayLead(targetLeader);
      return allowed && target.get(targetLeader) == PeerRole.Voter
          ? List.of(targetLeader)
          : List.of();
    }
    if (target.get(currentLeader) == PeerRole.Voter && !shouldEvictLeader) {
      return List.of(currentLeader);
    }
    List<Long> existingVoters = new ArrayList<>();
    List<Long> newVoters = new ArrayList<>();
    target.forEach((store, role) -> {
      if (role == PeerRole.Voter
          && store != currentLeader
          && !region.isDownOrPendingOn(store)
          && mayLead.test(store)
          && stores.mayLead(store)) {
        (isHealthyVoter(store) ? existingVoters : newVoters).add(store);
      }
    });
    List<Long> candidates = existingVoters.isEmpty() ? newVoters : existingVoters;
    candidates.sort(Comparator.comparingInt(stores::leaders));
    return candidates;
  }

  private boolean isHealthyVoter(long store) {
    Peer peer = region.peerOnStore(store);
    return peer != null && peer.getRole() == PeerRole.Voter && !region.isDownOrPendingOn(store);
  }

  private void addJointSteps(
      List<OperatorStep> steps,
      List<Peer> promoted,
      List<Peer> demoted,
      OperatorStep.@Nullable MoveLeader transfer) {
    Peer targetPeer = transfer == null ? null : region.peerOnStore(transfer.toStore());
    boolean alreadyVoter = targetPeer != null && !RegionInfo.isLearner(targetPeer);
    if (transfer != null && alreadyVoter) {
      steps.add(transfer);
    }
    steps.add(new OperatorStep.EnterJoint(List.copyOf(promoted), List.copyOf(demoted)));
    if (transfer != null && !alreadyVoter) {
      steps.add(transfer);
    }
    steps.add(new OperatorStep.LeaveJoint(List.copyOf(promoted), List.copyOf(demoted)));
  }

  private void addSimpleSteps(
      List<OperatorStep> steps,
      List<Peer> promoted,
      List<Peer> demoted,
      OperatorStep.@Nullable MoveLeader transfer) {
    for (Peer peer : promoted) {
      steps.add(new OperatorStep.PromoteLearner(peer.getStoreId(), peer.getId()));
    }
    if (transfer != null) {
      steps.add(transfer);
    }
    if (!demoted.isEmpty()) {
      steps.add(new OperatorStep.EnterJoint(List.of(), List.copyOf(demoted)));
    }
    if (demoted.size() > 1) {
      steps.add(new OperatorStep.LeaveJoint(List.of(), List.copyOf(demoted)));
    }
  }
}
