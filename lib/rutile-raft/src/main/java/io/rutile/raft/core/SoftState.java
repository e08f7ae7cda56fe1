package io.rutile.raft.core;

/**
 * The volatile state of a node, which is not persisted.
 *
 * @param leaderId the leader this peer knows of, 0 for none
 */
public record SoftState(long leaderId, RaftRole role) {}
