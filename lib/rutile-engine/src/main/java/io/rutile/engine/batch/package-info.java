/**
 * Write batches, encoded once in RocksDB's format, which all engines read. A batch is owned by one
 * thread until it is written.
 */
@NullMarked
package io.rutile.engine.batch;

import org.jspecify.annotations.NullMarked;
