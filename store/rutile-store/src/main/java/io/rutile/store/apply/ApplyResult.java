package io.rutile.store.apply;

import java.util.List;

/**
 * How far a region has been applied, and what happened on the way.
 *
 * @param appliedTerm term of the entry at {@code appliedIndex}
 * @param event whether there are outcomes or the term is another one than before; the peer is told
 *     of it in any case
 * @param outcomes of admin entries, in log order
 */
public record ApplyResult(
    long regionId,
    long peerId,
    long appliedIndex,
    long appliedTerm,
    boolean event,
    List<AdminOutcome> outcomes) {}
