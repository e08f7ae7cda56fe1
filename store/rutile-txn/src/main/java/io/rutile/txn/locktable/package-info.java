/**
 * Pessimistic locks that a leader keeps in memory instead of replicating them. Invariant: a key has
 * a lock in a table or in the lock CF, and in both only while a write that replaces it completes.
 */
@NullMarked
package io.rutile.txn.locktable;

import org.jspecify.annotations.NullMarked;
