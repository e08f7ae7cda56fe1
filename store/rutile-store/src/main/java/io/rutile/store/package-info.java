/**
 * Multi-Raft: replicates the regions of one store. {@link io.rutile.store.Store} is the interface
 * for the layers above, and {@link io.rutile.store.StoreOptions} holds its dependencies.
 */
@NullMarked
package io.rutile.store;

import org.jspecify.annotations.NullMarked;
