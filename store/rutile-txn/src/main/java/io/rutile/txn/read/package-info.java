/**
 * The read path: admission, one task (inline or on the read pool), a snapshot, the read itself, and
 * the response. Any thread may start a read. Invariant: each read is answered exactly once, and its
 * snapshot is closed.
 */
@NullMarked
package io.rutile.txn.read;

import org.jspecify.annotations.NullMarked;
