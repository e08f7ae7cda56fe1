package io.rutile.pd.cluster;

import io.rutile.base.clock.Clock;
import java.util.random.RandomGenerator;

/**
 * What a member lends to each of its leaderships.
 *
 * @param records what it keeps for itself
 * @param random draws candidates for scheduling; used by one thread at a time
 * @param threads who turns the loop
 */
public record Surroundings(
    Clock clock, LocalRecords records, RandomGenerator random, LeaderThreads threads) {}
