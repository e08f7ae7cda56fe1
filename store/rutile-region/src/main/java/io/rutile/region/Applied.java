package io.rutile.region;

/** The result of a write: the term and index of its Raft entry, and its timing. */
public record Applied(long term, long index, WriteTimeline timeline) {}
