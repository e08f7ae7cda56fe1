/**
 * The way to other stores, and which of them commits have to reach. The store loop hands messages
 * over and never waits; delivery is best effort, in order per store pair while a connection lasts.
 *
 * <p>What the placement driver wants of commits, a majority or both of two data centres, is one
 * published value for a store ({@link io.rutile.store.transport.ReplicationView}), which peers read
 * when their loop is told that it changed.
 */
@NullMarked
package io.rutile.store.transport;

import org.jspecify.annotations.NullMarked;
