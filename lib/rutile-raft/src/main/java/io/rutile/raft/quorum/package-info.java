/**
 * Quorum arithmetic for votes and commit indexes, for simple and joint configurations.
 *
 * <p>Except for {@code VoteTally}, pure functions over immutable sets; any thread. Invariant: two
 * quorums of one configuration always share a member.
 */
@NullMarked
package io.rutile.raft.quorum;

import org.jspecify.annotations.NullMarked;
