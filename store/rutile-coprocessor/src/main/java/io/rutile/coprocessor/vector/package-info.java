/** Columnar batches of values, as passed between expressions and executors. */
@NullMarked
package io.rutile.coprocessor.vector;

import org.jspecify.annotations.NullMarked;
