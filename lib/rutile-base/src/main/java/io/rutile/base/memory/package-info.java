/**
 * What the process holds in memory for others, counted against a limit, and bytes outside the heap.
 */
@NullMarked
package io.rutile.base.memory;

import org.jspecify.annotations.NullMarked;
