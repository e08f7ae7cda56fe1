/**
 * The replication mode: commit by majority, or by both of two data centres while the second one
 * keeps up.
 *
 * <p>{@code DrAutoSync} is a function from a state and what is seen of the stores to the next
 * state; {@code ReplicationMode} keeps the state durable, under its lock, and is called by virtual
 * threads. Invariant: stores hear of a state only after it is durable, and each change has a new
 * id.
 */
@NullMarked
package io.rutile.pd.replication;

import org.jspecify.annotations.NullMarked;
