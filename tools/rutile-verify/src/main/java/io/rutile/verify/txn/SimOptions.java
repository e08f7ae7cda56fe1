package io.rutile.verify.txn;

import java.util.List;
import java.util.random.RandomGenerator;

/**
 * The parameters of one run, drawn from its seed.
 *
 * @param maxDelayNanos the maximum latency of a message, a task or a write
 * @param lossPercent the share of requests, and of responses, that are lost
 * @param duplicatePercent the share of requests with a delayed duplicate
 * @param crashPerMille the chance that a client crashes at a request
 * @param lockTtlMillis the minimum lock TTL
 * @param faultIntervalNanos the mean time between leader changes or crashes; 0 for none
 * @param slowPercent how often a client sleeps beyond its lock TTL
 * @param oracleStepMillis the granularity of the TSO's physical time
 * @param gcIntervalNanos the GC interval
 * @param pipelinedLocks whether pessimistic locks are acknowledged before they are applied
 * @param lockTableBytes a region's capacity for in-memory locks: none, about two locks, or plenty
 */
record SimOptions(
    int clients,
    int keys,
    int regions,
    int stores,
    long maxDelayNanos,
    int lossPercent,
    int duplicatePercent,
    int crashPerMille,
    int lockTtlMillis,
    long faultIntervalNanos,
    int slowPercent,
    long oracleStepMillis,
    long gcIntervalNanos,
    boolean pipelinedLocks,
    long lockTableBytes) {
  static final long MILLI = 1_000_000;

  static SimOptions random(RandomGenerator random) {
    boolean hot = random.nextInt(3) == 0;
    return new SimOptions(
        2 + random.nextInt(6),
        hot ? 2 : 2 + random.nextInt(5),
        1 + random.nextInt(3),
        1 + random.nextInt(3),
        (1 + random.nextInt(5)) * MILLI,
        random.nextInt(3),
        random.nextInt(3) == 0 ? 30 : random.nextInt(8),
        random.nextInt(40),
        random.nextBoolean() ? 5 : 30 + random.nextInt(200),
        random.nextInt(3) == 0 ? 0 : (50 + random.nextInt(400)) * MILLI,
        random.nextInt(10),
        random.nextBoolean() ? 10 : 100,
        (50 + random.nextInt(300)) * MILLI,
        random.nextInt(4) > 0,
        List.of(0, 300, 1 << 20).get(random.nextInt(3)));
  }
}
