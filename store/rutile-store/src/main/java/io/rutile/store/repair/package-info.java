/**
 * What can be seen of and changed in a store that does not run: its regions' records, its Raft log,
 * its data. For operators who lost a majority for good, or who look for damage. Used by one thread
 * that has the store's directories to itself; every change is durable when its method returns, and
 * a refused one has changed nothing.
 */
@NullMarked
package io.rutile.store.repair;

import org.jspecify.annotations.NullMarked;
