package io.rutile.pd.cluster;

import io.rutile.base.clock.Clock;
import java.util.random.RandomGenerator;

/**
 * The resources that a member provides to each of its leader terms.
 *
 * @param random picks scheduling candidates; used by one thread at a time
 */
public record LeaderEnvironment(
    Clock clock, LocalRecords records, RandomGenerator random, LeaderThreads threads) {}
