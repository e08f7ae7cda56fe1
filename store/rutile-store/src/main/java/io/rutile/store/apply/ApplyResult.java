package io.rutile.store.apply;

import java.util.List;

/**
 * A region's apply progress, as reported to its peer.
 *
 * @param appliedTerm the term of the entry at {@code appliedIndex}
 * @param hasEvent whether there are admin outcomes or the applied term has changed; such a result
 *     is always sent to the peer
 * @param outcomes the results of admin entries, in log order
 */
public record ApplyResult(
    long regionId,
    long peerId,
    long appliedIndex,
    long appliedTerm,
    boolean hasEvent,
    List<AdminOutcome> outcomes) {}
