package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Randoms;
import io.rutile.base.error.RutileException;
import io.rutile.pd.tso.TimestampOracle;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.PeerView;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A deterministic, single-threaded simulation of a PD group. It runs the real stores, timestamp
 * oracles, links and admission checks on simulated disks, clocks and network. Members are killed
 * (losing unsynced writes), paused and partitioned, and they join and leave. All members may lose
 * power at once, a volume may be lost, and wall clocks jump and drift.
 *
 * <p>The simulation continuously checks that each timestamp is greater than all earlier ones from
 * any member, and that a read after a barrier sees every write acknowledged before it. Whenever the
 * faults pause, one leader must serve, and every member must catch up and become a voter. At the
 * end, every acknowledged write must be present, and all members must have the same state.
 *
 * <p>Timeouts are twenty times shorter than in production: an election timeout is 100 ms.
 */
final class MetaSim {
  static final long STEP_NANOS = 2_000_000L;
  static final int ELECTION_TICKS = 10;
  static final long TICK_MILLIS = 10;
  static final long SAVE_MILLIS = 100;
  static final long WALL_START_MILLIS = 1_700_000_000_000L;

  /** How long a caller waits for a write. */
  private static final long TIMEOUT_STEPS = 300;

  /** The average length of a period of faults. */
  private static final int FAULT_STEPS = 1_000;

  private static final int MAX_RECOVERY_STEPS = 3_000;

  /** A bug to inject, to show that the simulation detects it. */
  enum Bug {
    NONE,
    /** Leaders serve without checking their lease. */
    NO_LEASES,
    /** Members reply only to senders in their member list. */
    ONLY_KNOWN_MEMBERS,
    /** An initial member that restarts on an empty volume is not told that it has run before. */
    WIPED_MEMBER_VOTES;

    void inject(PeerView.Builder sender) {
      if (this == ONLY_KNOWN_MEMBERS) {
        sender.clearPeerUrl();
      } else if (this == WIPED_MEMBER_VOTES) {
        sender.clearReceiverHasRun();
      }
    }
  }

  final SplittableRandom random;
  final Randoms randoms;
  final MetaSimNetwork network;
  final List<SimMember> members = new ArrayList<>();
  private final Path directory;
  private final Map<ByteString, Long> acknowledged = new HashMap<>();
  private final SimStats stats = new SimStats();
  private final SimOperator operator = new SimOperator(this);
  final Bug bug;
  final Listener listener;
  private long nanos;
  private long lastTimestamp;
  private long nextKey;
  private boolean faultsStopped;
  private boolean writesStopped;
  private @Nullable String violation;

  /** Observes the leaders' TSO events, to check them against a specification. */
  interface Listener {
    /** A leader persisted the bound of its window. */
    void onWindowSaved(long member, long term, long boundMillis);

    /** A member allocated the timestamps from {@code first} to {@code last}. */
    void onAllocated(long member, long first, long last);
  }

  static final Listener NO_LISTENER =
      new Listener() {
        @Override
        public void onWindowSaved(long member, long term, long boundMillis) {}

        @Override
        public void onAllocated(long member, long first, long last) {}
      };

  private MetaSim(long seed, Path directory, Bug bug, Listener listener) {
    this.bug = bug;
    this.listener = listener;
    this.random = new SplittableRandom(seed);
    this.randoms = Randoms.seeded(seed);
    this.network = new MetaSimNetwork(random.split(), this::findByAddress);
    this.directory = directory;
    List<MemberRecord> initialMembers = new ArrayList<>();
    for (int i = 1; i <= SimOperator.MIN_MEMBERS; i++) {
      initialMembers.add(SimOperator.record(i, SimOperator.urlOf(i)));
    }
    for (MemberRecord member : initialMembers) {
      members.add(new SimMember(this, member, Bootstrap.of(initialMembers)));
    }
  }

  /** Runs one seed, and throws an AssertionError if an invariant is violated. */
  static SimStats run(long seed, int steps, Path directory) {
    return run(seed, steps, directory, Bug.NONE, NO_LISTENER);
  }

  static SimStats run(long seed, int steps, Path directory, Bug bug, Listener listener) {
    return runScenario(
        new MetaSim(seed, directory.resolve("seed-" + seed), bug, listener),
        seed,
        sim -> {
          sim.runFaultsFor(steps);
          sim.recoverAndVerify();
        });
  }

  /**
   * After {@code steps} of faults, all members but one are lost at once, and the survivor forces a
   * new cluster. The survivor must keep its data, which includes every acknowledged write if it was
   * the leader, and must allocate greater timestamps. A lost member that returns must leave, and
   * new members must be able to join.
   */
  static SimStats runQuorumLoss(long seed, int steps, Path directory) {
    return runScenario(
        new MetaSim(seed, directory.resolve("loss-" + seed), Bug.NONE, NO_LISTENER),
        seed,
        sim -> {
          sim.runFaultsFor(steps);
          sim.loseAllButOne();
          sim.recoverAndVerify();
        });
  }

  /** Checks that a leader transfer reaches the requested member, whenever it is requested. */
  static void runTransfers(long seed, int times, Path directory) {
    runScenario(
        new MetaSim(seed, directory.resolve("hand-over-" + seed), Bug.NONE, NO_LISTENER),
        seed,
        sim -> {
          sim.stopFaults();
          for (int i = 0; i < times; i++) {
            sim.transferLeader(i);
          }
        });
  }

  /** Transfers leadership to a member that has just died and stays down. */
  static void runFailedTransfer(long seed, Path directory) {
    runScenario(
        new MetaSim(seed, directory.resolve("failed-hand-over-" + seed), Bug.NONE, NO_LISTENER),
        seed,
        MetaSim::failTransfer);
  }

  private static SimStats runScenario(MetaSim sim, long seed, Consumer<MetaSim> scenario) {
    try {
      scenario.accept(sim);
      return sim.stats;
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
    } finally {
      sim.members.forEach(SimMember::discard);
    }
  }

  private void runSteps(int count) {
    for (int i = 0; i < count; i++) {
      step();
    }
  }

  private void transferLeader(int round) {
    for (long remaining = random.nextInt(100); remaining > 0 || leader() == null; remaining--) {
      step();
    }
    SimMember leader = leader();
    List<SimMember> others = members.stream().filter(other -> other != leader).toList();
    SimMember target = others.get(random.nextInt(others.size()));
    leader.store().transferLeadership(target.id);
    for (int remaining = 250; remaining > 0 && leader() != target; remaining--) {
      step();
    }
    assertThat(leader()).as("leader after transfer %d", round).isSameAs(target);
  }

  private void failTransfer() {
    recover();
    writesStopped = true; // Let the target replicate the whole log.
    runSteps(50);
    SimMember leader = leader();
    SimMember target = members.stream().filter(other -> other != leader).findFirst().orElseThrow();
    target.crashPermanently(random);
    leader.store().transferLeadership(target.id);
    runSteps(5);
    assertThat(leader.store().isLeaseValid(leader.store().leadership().term())).isFalse();
    writesStopped = false;
    long before = stats.timestamps;
    runSteps(500);
    assertThat(stats.timestamps).as("timestamps after the transfer").isGreaterThan(before);
  }

  private void loseAllButOne() {
    members.forEach(member -> member.clock.setWallMillis(random.nextLong(-2_000, 2_000)));
    for (long remaining = random.nextInt(300, 600);
        remaining > 0 || leader() == null;
        remaining--) {
      step();
    }
    List<SimMember> group =
        members.stream().filter(member -> leader().store().isVoter(member.id)).toList();
    SimMember survivor = group.get(random.nextInt(group.size()));
    if (random.nextBoolean()) {
      isolateBriefly(survivor);
    } else {
      awaitUnappliedWrite(survivor);
    }
    SimMember leader = leader();
    Map<ByteString, Long> acknowledgedBeforeLoss = new HashMap<>(acknowledged);
    Set<ByteString> mustSurvive = new HashSet<>(acknowledgedBeforeLoss.keySet());
    mustSurvive.removeIf(key -> survivor != leader && !hasKey(survivor, key));
    acknowledged.clear(); // Refilled below with the writes that survived.
    members.stream()
        .filter(member -> member != survivor)
        .forEach(member -> member.crashPermanently(random));
    survivor.forceNewCluster(random);
    List<Long> others = members.stream().filter(m -> m != survivor).map(m -> m.id).toList();
    while (leader() == null) {
      step();
    }
    assertThat(survivor.store().members())
        .extracting(MemberRecord::getId)
        .contains(survivor.id)
        .doesNotContainAnyElementsOf(others);
    acknowledgedBeforeLoss.forEach((key, revision) -> {
      if (hasKey(survivor, key)) {
        acknowledged.put(key, revision);
        stats.recoveredFromLog += mustSurvive.contains(key) ? 0 : 1;
      }
    });
    assertThat(acknowledged.keySet()).containsAll(mustSurvive);
    group.stream()
        .filter(member -> member != survivor)
        .findFirst()
        .ifPresent(SimMember::restartLostMember);
  }

  /**
   * Runs until the survivor is the leader, or has yet to apply a write that the leader has
   * acknowledged.
   */
  private void awaitUnappliedWrite(SimMember survivor) {
    while (leader() == null
        || (leader() != survivor
            && acknowledged.values().stream()
                .allMatch(revision -> revision <= survivor.store().revision()))) {
      step();
    }
  }

  /** Partitions the survivor briefly, so that the others allocate timestamps that it never sees. */
  private void isolateBriefly(SimMember survivor) {
    network.partition(1 << survivor.id, Long.MAX_VALUE);
    int remaining = 200;
    while (remaining-- > 0 || leader() == null || leader() == survivor) {
      step();
    }
    network.heal();
  }

  private @Nullable SimMember findByAddress(String address) {
    for (SimMember member : members) {
      if (member.isUp() && member.peerUrl.endsWith(address)) {
        return member;
      }
    }
    return null;
  }

  /** Returns the members that are running or will restart. */
  List<SimMember> liveMembers() {
    return members.stream().filter(member -> !member.isGone()).toList();
  }

  long nanos() {
    return nanos;
  }

  Path directory(long id) {
    return directory.resolve("pd" + id);
  }

  SimStats stats() {
    return stats;
  }

  /** Whether new writes have been stopped. */
  boolean writesStopped() {
    return writesStopped;
  }

  /** Advances the whole simulation by one step. Blocking calls also use it to wait. */
  void step() {
    nanos += STEP_NANOS;
    if (!faultsStopped) {
      injectFault();
    }
    network.deliver(nanos);
    List<SimMember> liveMembers = liveMembers();
    int first = random.nextInt(liveMembers.size());
    for (int i = 0; i < liveMembers.size(); i++) {
      liveMembers.get((first + i) % liveMembers.size()).step();
    }
    if (!writesStopped) {
      operator.step();
    }
    runClients(liveMembers.get(random.nextInt(liveMembers.size())));
    assertThat(violation).isNull();
  }

  private void injectFault() {
    List<SimMember> liveMembers = liveMembers();
    SimMember target = liveMembers.get(random.nextInt(liveMembers.size()));
    switch (random.nextInt(900)) {
      case 0, 1 -> target.kill(random);
      case 2 -> target.pause(nanos + random.nextLong(20, 400) * 1_000_000L);
      case 3 -> {
        network.partition(random.nextInt(), nanos + random.nextLong(50, 600) * 1_000_000L);
        stats.partitions++;
      }
      case 4, 5 -> {
        target.clock.jumpWallMillis(random.nextLong(-7_200_000, 7_200_000));
        stats.clockJumps++;
      }
      case 6, 7 -> operator.add();
      case 8, 9 -> operator.remove(target);
      case 10, 11 -> {
        if (leader() instanceof SimMember leader) {
          leader.store().transferLeadership(target.id);
        }
      }
      case 12 -> {
        if (operator.loseVolume(target) && random.nextBoolean()) {
          liveMembers.forEach(member -> member.kill(random));
        }
      }
      default -> {}
    }
  }

  /** Returns the serving leader with the highest term, or null if there is none. */
  @Nullable SimMember leader() {
    SimMember newest = null;
    for (SimMember member : members) {
      if (member.isRunning()
          && member.store().leadership().serving()
          && (newest == null
              || member.store().leadership().term() > newest.store().leadership().term())) {
        newest = member;
      }
    }
    return newest;
  }

  private void runClients(SimMember target) {
    if (target.isRunning()) {
      requestTimestamps(target);
      if (!writesStopped && random.nextInt(4) == 0) {
        write(target);
      }
      if (random.nextInt(8) == 0) {
        read(target);
      }
    }
  }

  /** Requests timestamps from any member. Only one that holds the lease may allocate them. */
  void requestTimestamps(SimMember member) {
    TimestampOracle oracle = member.oracle();
    if (oracle == null) {
      return;
    }
    int count = random.nextInt(1, 3_000);
    try {
      long last = oracle.allocate(count);
      if (last != TimestampOracle.RETRY) {
        listener.onAllocated(member.id, last - count + 1, last);
        assertThat(last - count + 1)
            .as("timestamp of member %d after %d", member.id, lastTimestamp)
            .isGreaterThan(lastTimestamp);
        lastTimestamp = last;
        stats.timestamps += count;
      }
    } catch (RutileException e) {
      stats.rejections++;
    }
  }

  private void write(SimMember member) {
    ByteString key = ByteString.copyFromUtf8("key-" + nextKey++);
    TxnRequest.Builder put = TxnRequest.newBuilder();
    put.addSuccessBuilder().getRequestPutBuilder().setKey(key).setValue(key);
    member
        .store()
        .txn(put.build(), 0)
        .thenAccept(response -> {
          acknowledged.put(key, response.getHeader().getRevision());
          stats.writes++;
        });
  }

  private void read(SimMember member) {
    if (acknowledged.isEmpty()) {
      return;
    }
    ByteString newest = ByteString.copyFromUtf8("key-" + (nextKey - 1));
    for (long keyIndex = nextKey - 1;
        keyIndex >= 0 && !acknowledged.containsKey(newest);
        keyIndex--) {
      newest = ByteString.copyFromUtf8("key-" + keyIndex);
    }
    ByteString key = newest;
    member
        .store()
        .readBarrier()
        .thenAccept(unused -> {
          if (!hasKey(member, key)) {
            violation =
                "member %d does not see %s after a read barrier"
                    .formatted(member.id, key.toStringUtf8());
          }
        });
  }

  private static boolean hasKey(SimMember member, ByteString key) {
    return member.store().range(RangeRequest.newBuilder().setKey(key).build()).getKvsCount() == 1;
  }

  /** Simulates a blocking wait, by stepping the simulation until the stage completes. */
  <T> CompletionStage<T> await(CompletionStage<T> stage) {
    for (int i = 0; i < TIMEOUT_STEPS && !stage.toCompletableFuture().isDone(); i++) {
      step();
    }
    if (!stage.toCompletableFuture().isDone()) {
      throw new MetaStoreException(
          MetaStoreException.Kind.UNKNOWN_OUTCOME, "etcdserver: request timed out");
    }
    return stage;
  }

  private void stopFaults() {
    faultsStopped = true;
    network.heal();
    members.forEach(SimMember::heal);
  }

  /** Alternates between faults and recovery. */
  private void runFaultsFor(int steps) {
    for (long end = nanos + steps * STEP_NANOS; nanos < end; recover()) {
      faultsStopped = false;
      network.enableFaults();
      runSteps(random.nextInt(2 * Math.min(steps, FAULT_STEPS)));
    }
  }

  /** Ends all faults, and waits until every member has caught up and has its vote. */
  private void recover() {
    stopFaults();
    long end = nanos + MAX_RECOVERY_STEPS * STEP_NANOS;
    long committed = members.stream().mapToLong(m -> m.store().progress().commit()).max().orElse(0);
    while (!operator.isDone() || !hasCaughtUp(leader(), committed + 1)) {
      if (nanos > end) {
        throw new AssertionError("the group does not recover: " + liveMembers());
      }
      step();
    }
  }

  private boolean hasCaughtUp(SimMember leader, long index) {
    return members.stream()
        .filter(member -> listsMember(leader, member))
        .allMatch(member ->
            member.isUp()
                && member.store().progress().applied() >= index
                && member.store().isVoter(member.id));
  }

  private static boolean listsMember(SimMember member, SimMember other) {
    return member.store().members().stream().anyMatch(record -> record.getId() == other.id);
  }

  private void recoverAndVerify() {
    recover();
    runSteps(400); // Let in-flight requests finish, and let removed members campaign.
    recover();
    TxnRequest.Builder last = TxnRequest.newBuilder();
    last.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8("last"));
    assertThat(await(leader().store().txn(last.build(), 0))).isCompleted();
    writesStopped = true;
    for (int i = 0; i < 200; i++) {
      step();
    }
    SimMember leader = leader();
    assertThat(leader).as("the leader").isNotNull();
    for (SimMember member : liveMembers()) {
      if (!listsMember(leader, member)) {
        boolean hasContact =
            liveMembers().stream()
                .anyMatch(other ->
                    listsMember(leader, other)
                        && member.store().isVoter(other.id)
                        && listsMember(member, other));
        assertThat(hasContact && member.store().isVoter(member.id))
            .as("%s has missed its removal", member)
            .isFalse();
        continue;
      }
      acknowledged.forEach((key, revision) ->
          assertThat(hasKey(member, key))
              .as(
                  "%s has %s of revision %d; %s leads",
                  member, key.toStringUtf8(), revision, leader)
              .isTrue());
      assertThat(member.stateSnapshot())
          .as("member %d", member.id)
          .isEqualTo(leader.stateSnapshot());
    }
    stats.terms += leader.store().leadership().term();
  }
}
