package io.rutile.store.heal;

import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * A consistency check in which the leader has sent its hash to the other replicas.
 *
 * @param index the log entry as of which the replicas hash their data
 * @param scope the data that the hash covers, for the operator
 * @param matches whether the replica on each other store, by ID, has the leader's hash. A replica
 *     that is down or skips the check never answers.
 * @param expectsAnswers false if TiKV's protocol is used, in which no replica answers and one that
 *     differs stops its store
 */
public record HashComparison(
    long index,
    String scope,
    Map<Long, CompletableFuture<Boolean>> matches,
    boolean expectsAnswers) {}
