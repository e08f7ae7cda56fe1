package io.rutile.meta;

/** A member's Raft term, commit index and applied index. */
public record RaftProgress(long term, long commit, long applied) {}
