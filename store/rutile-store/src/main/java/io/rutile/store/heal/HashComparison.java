package io.rutile.store.heal;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A consistency check in which the leader has sent its hash to the other replicas.
 *
 * @param index the log index at which the replicas hash their data
 * @param scope a description of the data that the hash covers, for the administrator
 * @param matches for each other store's ID, whether its replica has the same hash as the leader.
 *     The future never completes for a replica that is down or skips the check
 * @param expectsResponses false if TiKV's protocol is used, in which replicas do not respond, and a
 *     replica with a different hash stops its store
 */
public record HashComparison(
    long index,
    String scope,
    Map<Long, CompletableFuture<Boolean>> matches,
    boolean expectsResponses) {}
