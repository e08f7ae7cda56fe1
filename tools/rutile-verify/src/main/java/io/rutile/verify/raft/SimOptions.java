package io.rutile.verify.raft;

import java.util.random.RandomGenerator;

/**
 * The random parameters of one run. Each seed enables or disables whole classes of faults, since
 * some bugs are masked by other faults.
 *
 * @param voters the number of initial members
 * @param spares extra nodes that conf changes may add
 * @param dropPercent the share of messages that are lost
 * @param duplicatePercent the share of messages that arrive twice
 * @param maxNetworkDelay the maximum network delay in virtual microseconds; a tick is {@link #TICK}
 * @param maxDiskDelay the maximum latency of a write
 * @param applyAhead how many entries a leader may apply beyond its durable log
 * @param crashes whether nodes crash and lose unsynced writes
 * @param compaction whether logs are compacted, so that snapshots are needed
 * @param smallLimits whether the limits on messages, bytes and in-flight appends are tiny
 */
record SimOptions(
    int voters,
    int spares,
    int dropPercent,
    int duplicatePercent,
    int maxNetworkDelay,
    int maxDiskDelay,
    int applyAhead,
    boolean crashes,
    boolean partitions,
    boolean pauses,
    boolean confChanges,
    boolean transfers,
    boolean compaction,
    boolean smallLimits,
    boolean preVote,
    boolean checkQuorum,
    boolean lease,
    boolean skipBroadcastCommit) {

  /** Virtual microseconds between two ticks of a node whose clock is exact. */
  static final int TICK = 1_000;

  static final int ELECTION_TICKS = 10;

  static SimOptions random(RandomGenerator random) {
    boolean checkQuorum = random.nextInt(10) < 8;
    return new SimOptions(
        3 + random.nextInt(3),
        random.nextInt(4),
        new int[] {0, 1, 5, 20}[random.nextInt(4)],
        new int[] {0, 2, 10}[random.nextInt(3)],
        new int[] {300, 1_500, 6_000}[random.nextInt(3)],
        new int[] {50, 800, 4_000}[random.nextInt(3)],
        new int[] {0, 3, 1_024}[random.nextInt(3)],
        random.nextInt(4) > 0,
        random.nextInt(4) > 0,
        random.nextInt(3) == 0,
        random.nextInt(3) > 0,
        random.nextInt(2) == 0,
        random.nextInt(2) == 0,
        random.nextInt(3) == 0,
        random.nextInt(4) > 0,
        checkQuorum,
        checkQuorum && random.nextBoolean(),
        random.nextInt(4) == 0);
  }
}
