/**
 * The write path for commands that need latches: admission, latches, snapshot, processing, proposal
 * and response. A running command is owned by one thread at a time, and moves between the caller,
 * the pool and the thread that completes its proposal. Invariant: a command is answered exactly
 * once, and releases everything when it ends, which may be after the answer.
 */
@NullMarked
package io.rutile.txn.scheduler;

import org.jspecify.annotations.NullMarked;
