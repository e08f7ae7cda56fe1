/**
 * Offline inspection and repair of a stopped store's region records, Raft log and data, for
 * administrators who have lost a majority or are looking for corruption. Used by one thread with
 * exclusive access to the store's directories. Every change is durable when its method returns, and
 * a rejected request changes nothing.
 */
@NullMarked
package io.rutile.store.repair;

import org.jspecify.annotations.NullMarked;
