/** The storage interfaces: column families, snapshots, write batches, the Raft log and SSTs. */
@NullMarked
package io.rutile.engine.api;

import org.jspecify.annotations.NullMarked;
