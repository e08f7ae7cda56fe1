/**
 * Executors of a pushed-down query. Each pulls batches of rows from the one below it: the lowest
 * scans, the highest gives the answer's rows.
 */
@NullMarked
package io.rutile.coprocessor.exec;

import org.jspecify.annotations.NullMarked;
