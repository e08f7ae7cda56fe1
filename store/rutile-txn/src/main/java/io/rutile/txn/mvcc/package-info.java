/**
 * MVCC reads over one region snapshot: point gets, batch gets, lock scans and the lookups that
 * commands need. Keys are encoded unless a name says raw.
 *
 * <p>A reader is owned by one thread and is closed before its snapshot. Invariant: a read sees each
 * key's newest Put or Delete at or below its timestamp, whatever Lock and Rollback records lie
 * between, or fails because a lock may still commit below that timestamp.
 */
@NullMarked
package io.rutile.txn.mvcc;

import org.jspecify.annotations.NullMarked;
