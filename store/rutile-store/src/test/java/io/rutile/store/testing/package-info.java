/**
 * A deterministic cluster of stores in one thread on virtual time, for tests and simulations: the
 * production classes with a simulated network, PD and disks. Not used in production.
 */
@NullMarked
package io.rutile.store.testing;

import org.jspecify.annotations.NullMarked;
