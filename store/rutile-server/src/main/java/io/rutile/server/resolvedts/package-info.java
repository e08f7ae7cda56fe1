/**
 * Advances the resolved ts of regions, at or below which replicas can serve stale reads locally.
 * Owns the thread {@code resolved-ts-0}, on which rounds start; responses from other stores arrive
 * on any thread. Invariant: a timestamp is published only if a quorum has confirmed the leader
 * after it was fetched from the TSO.
 */
@NullMarked
package io.rutile.server.resolvedts;

import org.jspecify.annotations.NullMarked;
