/**
 * This module's API: one method for each data RPC, from request message to response message.
 * Assembles the pools, the scheduler and the lock tables. Methods may be called from any thread,
 * including event loops, and never block; stages complete on the thread that finished the work.
 * Invariant: every rejection is reported in the response, and a failed stage means that the store
 * is broken.
 */
@NullMarked
package io.rutile.txn.storage;

import org.jspecify.annotations.NullMarked;
