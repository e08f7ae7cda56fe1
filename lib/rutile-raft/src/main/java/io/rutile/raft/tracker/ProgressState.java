package io.rutile.raft.tracker;

/** How a leader sends entries to a peer. */
public enum ProgressState {
  /** The match index is unknown, so the leader sends one append at a time. */
  PROBE,
  /** The logs match up to {@code match}: appends are pipelined within the inflight limits. */
  REPLICATE,
  /** A snapshot has been sent to the peer, and appends are paused. */
  SNAPSHOT
}
