/**
 * Lock waiting for pessimistic transactions. The wait queues are guarded by one monitor, and
 * responses complete outside it. Invariant: a waiting request is answered or resumed exactly once,
 * by a release, a deadlock, its timeout, a pessimistic rollback or the loss of its region,
 * whichever comes first.
 */
@NullMarked
package io.rutile.txn.lockwait;

import org.jspecify.annotations.NullMarked;
