/**
 * Reads without a log entry: ReadIndex (thesis 6.4). Leases are kept by {@link
 * io.rutile.raft.core.LeaderLease}.
 *
 * <p>Owned by the node's thread; exists only while the node leads. ReadIndex and leases both rely
 * on numbered heartbeat rounds: a round that a quorum has answered proves that no other leader had
 * been elected when the round began.
 */
@NullMarked
package io.rutile.raft.readonly;

import org.jspecify.annotations.NullMarked;
