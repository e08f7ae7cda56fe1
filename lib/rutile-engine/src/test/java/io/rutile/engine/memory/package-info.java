/**
 * In-memory engines for simulation. They distinguish synced from unsynced writes, so that a seed
 * can replay a power loss.
 *
 * <p>Invariant: the same calls and the same seed give the same state on any JVM.
 */
@NullMarked
package io.rutile.engine.memory;

import org.jspecify.annotations.NullMarked;
