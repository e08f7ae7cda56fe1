package io.rutile.verify.cluster;

import static io.rutile.verify.cluster.SimWorld.MILLI;
import static io.rutile.verify.cluster.SimWorld.SECOND;

import io.rutile.base.text.Texts;
import io.rutile.store.testing.SimCluster;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Takes random stores and zones out of service and brings them back, and checks the promise of
 * {@code docs/internals/failover.md}: two seconds after a sound majority can talk, the region takes
 * writes. It has no scenarios, and the only exceptions are those that {@link #dueNanos} makes.
 */
final class Outages {
  private static final long PROMISE_NANOS = 2 * SECOND;

  /** An election timeout, counted in ticks on a slow clock. */
  private static final long RESTART_EMBARGO_NANOS = 11 * SECOND;

  /** The longest pause between two campaigns of a fast failover. */
  private static final long MAX_BACKOFF_NANOS = 8 * SECOND;

  /** How long a store remembers a stall. */
  private static final long STALL_MEMORY_NANOS = 130 * SECOND;

  /** The client tries the next voter this often. */
  private static final long RETRY_NANOS = 25 * MILLI;

  /** The time that a client who comes late gets to try all voters. */
  private static final long SEARCH_NANOS = 500 * MILLI;

  private static final long NEVER = Long.MAX_VALUE;
  private static final int ROUNDS = 3;
  private static final int CHANGES_PER_ROUND = 6;

  private enum Fault {
    NONE,
    CRASHED,
    PAUSED,
    /** Reaches only the other stores with this fault. */
    PARTITIONED,
    DEAF,
    MUTE
  }

  private final LivenessCluster cluster;
  private final SimCluster sim;
  private final SplittableRandom random;
  private final Fault[] faults;
  private final long[] startedNanos;
  private final long[] pausedNanos;

  /** Whether a store has been cut off ever since it started, and so has granted no support. */
  private final boolean[] isUnknown;

  private final List<String> history = new ArrayList<>();
  private long changedNanos;
  private long graceUntilNanos;

  /** Whether the region has been without a sound majority since its last write. */
  private boolean lostMajority;

  Outages(LivenessCluster cluster, SplittableRandom random) {
    this.cluster = cluster;
    this.sim = cluster.sim;
    this.random = random;
    this.faults = new Fault[sim.size()];
    this.startedNanos = new long[sim.size()];
    this.pausedNanos = new long[sim.size()];
    this.isUnknown = new boolean[sim.size()];
    Arrays.fill(faults, Fault.NONE);
    Arrays.fill(startedNanos, cluster.now());
  }

  void run() {
    for (int round = 0; round < ROUNDS; round++) {
      reconfigure();
      for (int i = 0; i < CHANGES_PER_ROUND; i++) {
        changeFaults();
        observe(drawDuration());
      }
      set(Fault.NONE, cluster.stores().toArray());
      observe(dueNanos() - cluster.now());
    }
  }

  private void reconfigure() {
    int leader = cluster.awaitWrite();
    cluster.runFor(2 * SECOND);
    if (random.nextBoolean()) {
      cluster.changeRoles(leader, false);
    } else {
      cluster.transferLeader(random.nextInt(sim.size()));
    }
    cluster.runFor(3 * SECOND);
    history.add(cluster.describe().toString());
  }

  /** Mostly about as long as the liveness timeout, and sometimes longer than Raft's. */
  private long drawDuration() {
    return random.nextLong(random.nextInt(5) == 0 ? LivenessCluster.LONG_NANOS : 4 * SECOND);
  }

  /** Repairs are likelier without a majority, so that runs stay close to a bare one. */
  private void changeFaults() {
    int[] faulty = cluster.stores().filter(store -> faults[store] != Fault.NONE).toArray();
    boolean repair = faulty.length > 0 && random.nextInt(4) < (dueNanos() == NEVER ? 3 : 1);
    int store = repair ? faulty[random.nextInt(faulty.length)] : random.nextInt(sim.size());
    Fault fault = repair ? Fault.NONE : Fault.values()[random.nextInt(1, Fault.values().length)];
    set(fault, random.nextInt(3) == 0 ? cluster.zoneOf(store) : new int[] {store});
  }

  private void set(Fault fault, int[] stores) {
    if (IntStream.of(stores).anyMatch(store -> faults[store] != Fault.NONE)) {
      graceUntilNanos = cluster.now() + STALL_MEMORY_NANOS;
    }
    changedNanos = cluster.now();
    history.add(Texts.format("%d ms: %s %s", changedNanos / MILLI, fault, Arrays.toString(stores)));
    for (int store : stores) {
      if (sim.isPaused(store) && pausedNanos[store] < startedNanos[store] + RESTART_EMBARGO_NANOS) {
        startedNanos[store] += cluster.now() - pausedNanos[store]; // the embargo counts ticks
      }
      if (faults[store] == Fault.MUTE && isUnknown[store]) {
        startedNanos[store] = cluster.now(); // its leader's messages have renewed the embargo
      }
      isUnknown[store] = fault != Fault.NONE && (isUnknown[store] || !sim.isUp(store));
      faults[store] = fault;
      sim.resume(store);
      if (fault == Fault.CRASHED) {
        crash(store);
      } else if (!sim.isUp(store)) {
        sim.start(store);
        startedNanos[store] = cluster.now();
      }
      if (fault == Fault.PAUSED) {
        sim.pause(store);
        pausedNanos[store] = cluster.now();
      }
    }
    sim.network().heal();
    for (int from = 0; from < sim.size(); from++) {
      for (int to = 0; to < sim.size(); to++) {
        if (faults[from] == Fault.MUTE
            || faults[to] == Fault.DEAF
            || (faults[from] == Fault.PARTITIONED) != (faults[to] == Fault.PARTITIONED)) {
          sim.network().cut(cluster.id(from), cluster.id(to));
        }
      }
    }
  }

  /** The other stores see the connections break, unless the whole machine is gone. */
  private void crash(int store) {
    if (sim.isUp(store)) {
      sim.crash(store);
      if (random.nextBoolean()) {
        cluster
            .stores()
            .filter(sim::isUp)
            .forEach(other -> sim.store(other).onStoreUnreachable(cluster.id(store)));
      }
    }
  }

  /**
   * When the region must take writes if the faults stay as they are; {@link #NEVER} if need not.
   */
  private long dueNanos() {
    long since = soundSince();
    if (since == NEVER) {
      return NEVER;
    }
    if (lostMajority && faults[cluster.newestLeader()] != Fault.CRASHED) {
      // The others may no longer remember that the leader's store was down.
      since = Math.max(since, startedNanos[cluster.newestLeader()] + RESTART_EMBARGO_NANOS);
      // It may have campaigned in vain while an embargo ran, doubling its pause each time.
      since += Math.min(since - changedNanos, MAX_BACKOFF_NANOS);
    }
    long gracePeriod = cluster.config.election().storeLivenessMaxTimeout().toNanos();
    return since + PROMISE_NANOS + (since < graceUntilNanos ? gracePeriod : 0);
  }

  private long soundSince() {
    return Math.min(soundSince(Fault.NONE), soundSince(Fault.PARTITIONED));
  }

  /** Since when one side of the partition has had a majority that owes no embargo for a restart. */
  private long soundSince(Fault side) {
    return cluster
        .stores()
        .mapToLong(store -> Math.max(changedNanos, startedNanos[store] + RESTART_EMBARGO_NANOS))
        .filter(time -> cluster.isQuorum(isSound(side, time)))
        .min()
        .orElse(NEVER);
  }

  private IntPredicate isSound(Fault side, long time) {
    return store -> faults[store] == side && startedNanos[store] + RESTART_EMBARGO_NANOS <= time;
  }

  /** Runs a client until it has written. It starts at once, or after the region has been idle. */
  private void observe(long nanos) {
    long end = cluster.now() + nanos;
    lostMajority |= soundSince() > cluster.now();
    cluster.runFor(random.nextBoolean() ? 0 : random.nextLong(nanos + 1));
    long due = Math.max(dueNanos(), cluster.now() + SEARCH_NANOS);
    int[] voters = cluster.voters();
    List<CompletableFuture<?>> writes = new ArrayList<>();
    for (int i = random.nextInt(voters.length); cluster.now() < end; i++) {
      int store = voters[i % voters.length];
      if (sim.isUp(store) && !sim.isPaused(store)) {
        writes.add(cluster.write(store));
      }
      cluster.runFor(due - cluster.now() > 2 * PROMISE_NANOS ? 11 * RETRY_NANOS : RETRY_NANOS);
      writes.removeIf(CompletableFuture::isCompletedExceptionally);
      if (writes.stream().anyMatch(CompletableFuture::isDone)) {
        lostMajority = false;
        break;
      }
      if (cluster.now() >= due) {
        throw new ClusterViolation(
            Texts.format(
                "a sound majority takes no write by %d ms: %s after %s",
                due / MILLI, cluster.describe(), history));
      }
    }
    cluster.runFor(end - cluster.now());
  }
}
