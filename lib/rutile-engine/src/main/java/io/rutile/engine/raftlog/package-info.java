/**
 * The log of all Raft groups of a store, in shared append-only segment files.
 *
 * <p>Threads: one writer at a time, under the log's lock, and any number of readers. Invariant:
 * everything in the index is in a file, and file contents with a valid checksum are what was
 * written.
 */
@NullMarked
package io.rutile.engine.raftlog;

import org.jspecify.annotations.NullMarked;
