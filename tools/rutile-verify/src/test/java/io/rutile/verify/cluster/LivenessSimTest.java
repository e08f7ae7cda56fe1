package io.rutile.verify.cluster;

import static io.rutile.base.mutant.Mutations.atStart;
import static io.rutile.base.mutant.Mutations.beforeCall;
import static io.rutile.base.mutant.Mutations.doNothing;
import static io.rutile.base.mutant.Mutations.dropAssignment;
import static io.rutile.base.mutant.Mutations.replaceCall;
import static io.rutile.base.mutant.Mutations.returnBoolean;

import io.rutile.base.mutant.Mutant;
import io.rutile.base.mutant.MutantRunner;
import io.rutile.base.testing.FirstSeed;
import io.rutile.base.testing.SeedRange;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.Opcode;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs seeds of {@link LivenessSim}, with a mutant for each rule that keeps leases from
 * overlapping, or a majority from waiting for Raft's timers.
 */
class LivenessSimTest {
  private static final int EPISODES = 20;
  private static final int SEEDS = Integer.getInteger("rutile.seeds", 80);
  private static final String RAFT = "io.rutile.raft.core.";
  private static final String LIVENESS = "io.rutile.store.liveness.";
  private static final String PEER = "io.rutile.store.peer.";
  private static final List<String> UNDER_TEST =
      List.of("io.rutile.raft.", "io.rutile.store.", "io.rutile.verify.cluster.");

  @Test
  void aSoundMajorityTakesWritesWithinTwoSeconds() {
    SeedRange.of(5).forEach(seed -> LivenessSim.run(seed, 0));
  }

  @Test
  @Tag("night")
  void aSoundMajorityTakesWritesWithinTwoSecondsForManySeeds() {
    int seeds =
        SeedRange.nightly(200, Duration.ofMinutes(3)).forEach(seed -> LivenessSim.run(seed, 0));
    System.out.printf("RESULT LivenessSim seeds=%d violations=0%n", seeds);
  }

  /** The leader's heartbeats arrive between a candidate's pre-votes and its votes. */
  @Test
  void aLeaderThatResumesDuringAnElectionDoesNotDelayTheNext() {
    LivenessSim.run(127, 0);
  }

  @Test
  void noLeaseOutlivesItsTerm() {
    LivenessSim.run(FirstSeed.get(), EPISODES / 2);
  }

  @Test
  @Tag("night")
  void noLeaseOutlivesItsTermForManySeeds() {
    SeedRange.nightly(10, Duration.ofMinutes(5)).forEach(seed -> LivenessSim.run(seed, EPISODES));
  }

  @Test
  @Tag("night")
  void everyMutantIsCaught() throws ReflectiveOperationException {
    new MutantRunner(LivenessSim.class, ClusterViolation.class, UNDER_TEST, SEEDS, EPISODES)
        .assertAllCaught("LivenessMutants", mutants());
  }

  @Test
  @Tag("night")
  void everyCauseOfAnOutageIsCaught() throws ReflectiveOperationException {
    new MutantRunner(LivenessSim.class, ClusterViolation.class, UNDER_TEST, 5 * SEEDS, 0)
        .assertAllCaught("OutageMutants", outageMutants());
  }

  static List<Mutant> outageMutants() {
    return List.of(
        new Mutant(
            "a follower withholds its vote from its own former leader",
            PEER + "leadership.LeaderStamp",
            "isResignedBy",
            returnBoolean(false)),
        new Mutant(
            "a learner without store liveness uncovers its region",
            PEER + "leadership.LeaseKeeper",
            "hasVoter",
            replaceCall(
                "Stream",
                "anyMatch",
                code ->
                    code.pop()
                        .invokeinterface(
                            ClassDesc.of("java.util.stream.Stream"),
                            "count",
                            MethodTypeDesc.of(ConstantDescs.CD_long))
                        .lconst_0()
                        .lcmp())));
  }

  static List<Mutant> mutants() {
    return List.of(
        new Mutant(
            "support does not bound the lease",
            RAFT + "LeaseBound",
            "isValidAt",
            returnBoolean(true)),
        new Mutant(
            "released support still bounds the lease", RAFT + "LeaseBound", "end", doNothing()),
        new Mutant(
            "a new epoch revives old acknowledgments",
            RAFT + "LeaderLease",
            "resetBounds",
            dropAssignment("expiryNanos")),
        new Mutant(
            "stores without support extend the lease",
            RAFT + "LeaderLease",
            "resetBounds",
            dropAssignment("ignoredPeers")),
        new Mutant(
            "support is withdrawn before the promise ends",
            LIVENESS + "GrantedSupport",
            "tick",
            beforeCall("RunningTime", "hasPassed", code -> code.ldc(2L).ldiv())),
        new Mutant(
            "a promise is relied on for longer than it was given",
            LIVENESS + "Neighbor",
            "onHeartbeat",
            beforeCall("HeldSupport", "onGrant", code -> code.ldc(2L).lmul())),
        new Mutant(
            "the promise ignores the neighbor's longer timeout",
            LIVENESS + "Neighbor",
            "onHeartbeat",
            beforeCall(
                "GrantedSupport",
                "onRequest",
                code ->
                    code.pop2()
                        .aload(0)
                        .getfield(
                            ClassDesc.of(LIVENESS + "Neighbor"),
                            "ownTimeoutNanos",
                            ConstantDescs.CD_long))),
        new Mutant(
            "a vote is granted while the support stands",
            PEER + "leadership.Failover",
            "tryLiftEmbargo",
            atStart(code -> code.iconst_1().istore(1))),
        new Mutant(
            "an unstamped message leaves the old stamp in force",
            PEER + "leadership.LeaderStamp",
            "onLeaderMessage",
            atStart(LivenessSimTest::returnIfUnstamped)),
        new Mutant(
            "a follower votes without notice",
            PEER + "leadership.Failover",
            "announceEmbargoEnd",
            doNothing()),
        new Mutant(
            "a doubt leaves old acknowledgments in force",
            RAFT + "LeaseBound",
            "prolongs",
            returnBoolean(true)),
        new Mutant(
            "a restart ends the promises",
            PEER + "api.PeerStart",
            "mayBeBoundByLease",
            returnBoolean(false)));
  }

  private static void returnIfUnstamped(CodeBuilder code) {
    code.aload(1)
        .invokevirtual(
            ClassDesc.of("io.rutile.proto.raftserverpb.RaftMessage"),
            "getSupportEpoch",
            MethodTypeDesc.of(ConstantDescs.CD_long))
        .lconst_0()
        .lcmp()
        .ifThen(Opcode.IFEQ, CodeBuilder::return_);
  }
}
