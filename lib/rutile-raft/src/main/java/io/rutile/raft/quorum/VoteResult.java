package io.rutile.raft.quorum;

/** The outcome of an election so far. */
public enum VoteResult {
  WON,
  LOST,
  PENDING
}
