/** Aggregate functions, such as COUNT and SUM, vectorized over many groups. */
@NullMarked
package io.rutile.coprocessor.aggregate;

import org.jspecify.annotations.NullMarked;
