/**
 * PD's durable state: a revisioned key-value store with leases and watches, replicated by one Raft
 * group among the PD members.
 *
 * <p>Commands are log entries, which one thread applies in order to the state machine ({@code
 * MvccState}). Readers on any thread see a published revision without locks. Invariant: each
 * revision belongs to exactly one command, the same on every member, and is never lost once
 * acknowledged.
 */
@NullMarked
package io.rutile.meta;

import org.jspecify.annotations.NullMarked;
