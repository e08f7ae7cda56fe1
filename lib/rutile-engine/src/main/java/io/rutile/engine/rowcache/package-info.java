/**
 * The row cache: frequently read rows, kept off-heap in front of the engine.
 *
 * <p>Any thread may look up and offer rows. A writer reports the rows that it changes before and
 * after its write. Invariant: a hit is what a read of the engine would have returned at some point
 * during the lookup.
 */
@NullMarked
package io.rutile.engine.rowcache;

import org.jspecify.annotations.NullMarked;
