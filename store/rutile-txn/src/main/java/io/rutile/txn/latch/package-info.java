/**
 * Mutual exclusion of commands by key. Owned by the scheduler; any thread may acquire and release
 * latches, and none ever blocks. Invariant: a latch's waiters get it in FIFO order.
 */
@NullMarked
package io.rutile.txn.latch;

import org.jspecify.annotations.NullMarked;
