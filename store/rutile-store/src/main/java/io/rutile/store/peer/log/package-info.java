/**
 * The lowest layer of a peer: its Raft node, log, snapshots and apply progress, and the region
 * metadata as of the applied index. {@code PeerLog} changes this state, and the other components
 * read it through {@code Replica}.
 */
@NullMarked
package io.rutile.store.peer.log;

import org.jspecify.annotations.NullMarked;
