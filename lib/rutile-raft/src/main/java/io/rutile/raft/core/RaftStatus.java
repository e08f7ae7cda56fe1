package io.rutile.raft.core;

import io.rutile.proto.eraftpb.ConfState;
import java.util.List;

/**
 * An immutable copy of a node's state, for heartbeats, metrics and diagnostics.
 *
 * @param leaderId 0 when unknown
 * @param persisted last index whose durability has been reported
 * @param leadTransferee target of a running leadership transfer, 0 for none
 * @param pendingConfIndex a conf change may be unapplied up to here; leaders only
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
    long leadTransferee,
    long pendingConfIndex,
    ConfState confState,
    List<PeerProgress> progress) {}
