package io.rutile.client.internal.txn;

import java.time.Duration;

/**
 * How a transaction locks and commits.
 *
 * @param pessimistic whether point reads and blind writes take locks
 * @param heartbeats whether {@code lockTtl} counts from the latest heartbeat or from the start
 * @param timeout of each request, with its retries
 */
public record TxnSettings(
    boolean pessimistic,
    boolean asyncCommit,
    boolean onePc,
    Duration lockTtl,
    boolean heartbeats,
    Duration timeout) {}
