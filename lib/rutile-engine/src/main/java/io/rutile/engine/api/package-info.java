/**
 * The storage interfaces: column families, snapshots, write batches, the shared Raft log and SST
 * files.
 */
@NullMarked
package io.rutile.engine.api;

import org.jspecify.annotations.NullMarked;
