/**
 * gRPC between PD members, on the peer port: Raft messages, snapshots, and followers' requests to
 * the leader. Messages may be lost, since Raft resends them. Frames from another group are
 * rejected. Sending never blocks.
 */
@NullMarked
package io.rutile.meta.peer;

import org.jspecify.annotations.NullMarked;
