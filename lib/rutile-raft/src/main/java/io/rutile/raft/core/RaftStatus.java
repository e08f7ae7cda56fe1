package io.rutile.raft.core;

import io.rutile.proto.eraftpb.ConfState;
import java.util.List;

/**
 * An immutable copy of a node's state, for heartbeats, metrics and diagnostics.
 *
 * @param leaderId the leader's ID, or 0 if unknown
 * @param persisted the last index reported as durable
 * @param progress the progress of every peer in ascending ID order; empty unless this node is the
 *     leader
 */
public record RaftStatus(
    long id,
    RaftRole role,
    long term,
    long vote,
    long leaderId,
    long commit,
    long applied,
    long lastIndex,
    long persisted,
    ConfState confState,
    List<PeerProgress> progress) {}
