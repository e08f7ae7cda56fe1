package io.rutile.raft.quorum;

/** Maps a member to the index that it has acknowledged, or to 0 if it is unknown. */
@FunctionalInterface
public interface IndexLookup {
  long indexOf(long id);
}
