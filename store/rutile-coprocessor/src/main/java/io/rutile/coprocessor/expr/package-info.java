/**
 * Expressions of pushed-down queries: the function table, compilation and vectorized evaluation.
 */
@NullMarked
package io.rutile.coprocessor.expr;

import org.jspecify.annotations.NullMarked;
