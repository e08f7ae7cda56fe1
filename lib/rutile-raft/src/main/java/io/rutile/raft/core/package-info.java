/**
 * The Raft state machine. It takes messages, proposals and ticks, and produces {@link
 * io.rutile.raft.core.Ready} batches.
 *
 * <p>Owns the state of one peer of one Raft group: term, vote, role, log position and
 * configuration. It uses no threads, clock, I/O or hidden randomness, so the same inputs give the
 * same outputs. A node is used by one thread at a time, such as the store loop that owns the peer.
 *
 * <p>Invariant: no vote or acknowledgment is sent before the driver has reported it durable.
 */
@NullMarked
package io.rutile.raft.core;

import org.jspecify.annotations.NullMarked;
