package io.rutile.raft.quorum;

/** One voter's response. */
public enum Vote {
  YES,
  NO,
  MISSING
}
