package io.rutile.raft.core;

/** A peer's role in its group. */
public enum RaftRole {
  FOLLOWER,
  /** Runs a pre-vote, which does not raise its term. */
  PRE_CANDIDATE,
  CANDIDATE,
  LEADER
}
