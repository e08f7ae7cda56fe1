/**
 * Write staging: small writes are buffered on the heap and reach the engine in sorted batches.
 * Invariant: the engine always holds a prefix of each region's writes, so a crash loses only the
 * newest ones, which the Raft log replays.
 */
@NullMarked
package io.rutile.engine.staging;

import org.jspecify.annotations.NullMarked;
