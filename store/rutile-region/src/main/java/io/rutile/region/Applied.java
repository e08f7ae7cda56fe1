package io.rutile.region;

/**
 * Where and when a write took effect.
 *
 * @param term Raft term of its entry
 * @param index Raft index of its entry
 */
public record Applied(long term, long index, WriteTimeline timeline) {}
