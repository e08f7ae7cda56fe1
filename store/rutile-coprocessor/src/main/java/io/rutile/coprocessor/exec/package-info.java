/**
 * The executors of a pushed-down query. Each pulls batches of rows from its child, from the scan at
 * the bottom to the root, which produces the response's rows.
 */
@NullMarked
package io.rutile.coprocessor.exec;

import org.jspecify.annotations.NullMarked;
