/**
 * Expressions of pushed-down queries: the table of functions, and their evaluation over columns.
 */
@NullMarked
package io.rutile.coprocessor.expr;

import org.jspecify.annotations.NullMarked;
