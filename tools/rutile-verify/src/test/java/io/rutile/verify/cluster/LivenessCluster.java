package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.SimWorld.MILLI;
import static io.rutile.verify.cluster.SimWorld.SECOND;

import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.ChangePeerV2;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import io.rutile.store.testing.SimPd;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The cluster of {@link LivenessSim}: one region with a peer on every store. One to seven of them
 * are voters, and up to two are learners, of which one may lack store liveness as TiFlash does. It
 * checks the leases after every step. Stores are named by their index.
 */
final class LivenessCluster implements AutoCloseable {
  /** Longer than the longest Raft election timeout. */
  static final long LONG_NANOS = 25 * SECOND;

  static final String TIMEOUT = "raftstore.store-liveness-timeout";

  private static final byte[] KEY = {'k'};
  private static final List<Integer> VOTERS = List.of(1, 2, 3, 3, 3, 3, 4, 5, 5, 5, 6, 7);
  private static final int VOTERS_MAX = 7;

  /**
   * Applies in either direction, so two clocks can differ by almost the 10% that leases allow for.
   */
  private static final double DRIFT_MAX = 0.045;

  final SimCluster sim;
  final RaftstoreConfig config;

  private final ScriptedCluster script;
  private final SplittableRandom random;
  private final int zones;

  /** The learner without store liveness, or -1. */
  private final int legacyLearner;

  private final long regionId;
  private long newestTerm;
  private int newestLeader;

  LivenessCluster(SplittableRandom random, RaftstoreConfig config, Path directory) {
    this.random = random;
    this.config = config;
    int voters = VOTERS.get(random.nextInt(VOTERS.size()));
    int learners = Math.max(0, random.nextInt(4) - 1);
    int stores = voters + learners;
    zones = Math.min(stores, 2 + random.nextInt(3));
    legacyLearner = learners > 0 && random.nextBoolean() ? stores - 1 : -1;
    sim =
        new SimCluster(
            random.nextLong(),
            stores,
            DRIFT_MAX,
            config,
            directory,
            (_, _) -> SimCluster.UpperLayer.NONE,
            SimPd::new);
    sim.skipIdleStores();
    if (legacyLearner >= 0) {
      sim.stop(legacyLearner);
      sim.configure(legacyLearner, config.with(TIMEOUT, "0s"));
      sim.start(legacyLearner);
    }
    script = new ScriptedCluster(sim, 4 * LONG_NANOS);
    script.replicate(KEY, voters);
    regionId = region().getId();
  }

  // Members.

  IntStream stores() {
    return IntStream.range(0, sim.size());
  }

  /** The stores in the same zone as this one. */
  int[] zoneOf(int store) {
    return stores().filter(other -> other % zones == store % zones).toArray();
  }

  /** The voters of either half of a joint configuration. */
  int[] voters() {
    return stores().filter(store -> peerOn(store).getRole() != PeerRole.Learner).toArray();
  }

  /** Whether these stores hold a majority of both halves of the configuration. */
  boolean isQuorum(IntPredicate members) {
    return Stream.of(PeerRole.IncomingVoter, PeerRole.DemotingVoter)
        .allMatch(half -> {
          int[] voters =
              stores()
                  .filter(store -> List.of(PeerRole.Voter, half).contains(peerOn(store).getRole()))
                  .toArray();
          return 2 * IntStream.of(voters).filter(members).count() > voters.length;
        });
  }

  /** The store that leads, or last led. */
  int newestLeader() {
    return newestLeader;
  }

  private boolean isJoint() {
    return region().getPeersList().stream()
        .map(Peer::getRole)
        .anyMatch(role -> role == PeerRole.IncomingVoter || role == PeerRole.DemotingVoter);
  }

  /**
   * Asks the leader to leave a joint configuration, or else to promote and demote random peers. Two
   * or more changes make the configuration joint.
   *
   * @param anyLearner whether a learner without store liveness may be promoted too
   */
  void changeRoles(int leader, boolean anyLearner) {
    if (peerOn(leader).getRole() == PeerRole.DemotingVoter) {
      return; // PD moves the leader first
    }
    ChangePeerV2.Builder changes = ChangePeerV2.newBuilder();
    int voters = voters().length;
    for (int store = 0; store < sim.size() && !isJoint(); store++) {
      Peer peer = peerOn(store);
      if (peer.getRole() == PeerRole.Voter) {
        if (store != leader && random.nextInt(4) == 0) {
          changes.addChanges(change(ConfChangeType.AddLearnerNode, peer, PeerRole.Learner));
        }
      } else if ((anyLearner || store != legacyLearner) && voters++ < VOTERS_MAX) {
        changes.addChanges(change(ConfChangeType.AddNode, peer, PeerRole.Voter));
      }
    }
    if (isJoint() || changes.getChangesCount() > 0) {
      sim.pd()
          .sendOperator(regionId, RegionHeartbeatResponse.newBuilder().setChangePeerV2(changes));
    }
  }

  private static ChangePeer.Builder change(ConfChangeType type, Peer peer, PeerRole role) {
    return ChangePeer.newBuilder().setChangeType(type).setPeer(peer.toBuilder().setRole(role));
  }

  void transferLeader(int to) {
    TransferLeader.Builder order = TransferLeader.newBuilder().setPeer(peerOn(to));
    sim.pd().sendOperator(regionId, RegionHeartbeatResponse.newBuilder().setTransferLeader(order));
  }

  private Region region() {
    return sim.pd().locate(KEY).getRegion();
  }

  private Peer peerOn(int store) {
    return region().getPeersList().stream()
        .filter(peer -> peer.getStoreId() == id(store))
        .findAny()
        .orElseThrow();
  }

  long id(int store) {
    return sim.storeId(store);
  }

  /** Each store's role and state, for a failure message. */
  List<String> describe() {
    return stores()
        .mapToObj(store ->
            store + ": " + peerOn(store).getRole() + (sim.isUp(store) ? stateOf(store) : " down"))
        .toList();
  }

  private String stateOf(int store) {
    return sim.store(store)
        .region(regionId)
        .map(status -> (status.isLeader() ? " leading" : "") + " in term " + status.term())
        .orElse(" restoring");
  }

  // Requests.

  CompletableFuture<?> write(int store) {
    return script.write(store, routeTo(store), KEY);
  }

  CompletableFuture<?> read(int store) {
    return script.read(store, routeTo(store));
  }

  private RegionHeartbeatRequest routeTo(int store) {
    return RegionHeartbeatRequest.newBuilder().setRegion(region()).setLeader(peerOn(store)).build();
  }

  /** Returns the store that has committed a write, and so holds a fresh lease. */
  int awaitWrite() {
    long end = now() + 4 * LONG_NANOS;
    while (now() < end) {
      int leader = sim.indexOf(sim.pd().locate(KEY).getLeader().getStoreId());
      CompletableFuture<?> write = write(leader);
      runFor(100 * MILLI);
      if (write.isDone() && !write.isCompletedExceptionally()) {
        return leader;
      }
      stores().forEach(this::read); // clients try the followers too
    }
    throw new ClusterViolation(
        "the region takes no writes although all faults are healed: " + describe());
  }

  // Time.

  long now() {
    return sim.clock().monotonicNanos();
  }

  void runFor(long nanos) {
    long end = now() + nanos;
    while (now() < end) {
      sim.step(end);
      checkLeases();
    }
  }

  private void checkLeases() {
    for (int store = 0; store < sim.size(); store++) {
      if (sim.isUp(store) && !sim.hasPeer(store, regionId)) {
        throw new ClusterViolation("store " + store + " has lost its peer");
      }
      if (sim.ledTerm(store, regionId) > newestTerm) {
        newestTerm = sim.ledTerm(store, regionId);
        newestLeader = store;
      }
    }
    for (int store = 0; store < sim.size(); store++) {
      if (sim.hasLease(store, regionId) && sim.ledTerm(store, regionId) < newestTerm) {
        throw new ClusterViolation(
            "store " + store + " holds a lease although term " + newestTerm + " has a leader");
      }
    }
  }

  @Override
  public void close() {
    sim.close();
  }
}
