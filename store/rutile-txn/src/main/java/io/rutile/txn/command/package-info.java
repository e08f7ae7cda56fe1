/**
 * Transactional commands and reads as pure functions, from a request and a region snapshot to
 * changes and a response. Nothing here waits, does its own I/O, reads a clock or depends on
 * replication.
 *
 * <p>A command is immutable; any thread may process it while holding the latches of {@link
 * io.rutile.txn.command.Command#latchKeys()}. Invariant: a command that throws writes nothing.
 */
@NullMarked
package io.rutile.txn.command;

import org.jspecify.annotations.NullMarked;
