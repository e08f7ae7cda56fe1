/** Loads zstd for the Raft log and for log backups. */
@NullMarked
package io.rutile.engine.zstd;

import org.jspecify.annotations.NullMarked;
