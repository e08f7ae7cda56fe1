/** RocksDB's log format, for the recovery of both plain and encrypted files. */
@NullMarked
package io.rutile.engine.logformat;

import org.jspecify.annotations.NullMarked;
