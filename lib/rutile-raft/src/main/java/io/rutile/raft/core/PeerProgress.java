package io.rutile.raft.core;

import io.rutile.raft.tracker.Progress;
import io.rutile.raft.tracker.ProgressState;

/**
 * An immutable copy of the leader's progress for one member, which may be the leader itself.
 *
 * @param match the highest index known to be durable on the peer
 * @param next the next index to send
 * @param committed the highest commit index that the peer has reported
 * @param pendingSnapshot the index of the snapshot in flight, or 0
 * @param recentActive whether the peer has responded within the last election timeout
 * @param silentTicks the ticks since the peer's last response or, if it has never responded, since
 *     the leader began to track it
 */
public record PeerProgress(
    long id,
    long match,
    long next,
    ProgressState state,
    long committed,
    long pendingSnapshot,
    boolean recentActive,
    long silentTicks,
    int inflightMessages,
    long inflightBytes,
    boolean learner) {
  static PeerProgress of(PeerState peer, Progress progress) {
    return new PeerProgress(
        progress.id(),
        progress.match(),
        progress.next(),
        progress.state(),
        progress.committed(),
        progress.pendingSnapshot(),
        peer.isActive(progress),
        progress.silentTicks(peer.now),
        progress.inflights().count(),
        progress.inflights().bytes(),
        !peer.configuration.isVoter(progress.id()));
  }
}
