package io.rutile.raft.core;

import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.HardState;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.Snapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A batch of work for the application that drives a {@link RaftNode}. Each item appears in exactly
 * one Ready. The node does not wait for the work to be done, so several Readys may be in flight.
 *
 * <p>For each Ready, in the order of their numbers, the application:
 *
 * <ol>
 *   <li>sends {@link #messages()}, without waiting for the write;
 *   <li>writes {@link #snapshot()}, {@link #entries()} and {@link #hardState()} together, in Ready
 *       order. The entries replace any stored entries from the index of the first one onwards. If
 *       {@link #mustSync()} is true, the write must be synced; otherwise losing it in a crash is
 *       harmless. A change to only the commit index need not be written at all, with one exception:
 *       if a crash can make the state machine forget a conf change, a commit index that covers the
 *       change must be stored with the entries that follow the change;
 *   <li>then sends {@link #persistedMessages()} and calls {@code RaftNode.onPersisted(number)}. A
 *       Ready without anything to write is durable as soon as all earlier Readys are;
 *   <li>applies {@link #committedEntries()} in order and calls {@code RaftNode.advanceApplied}.
 *       These entries need not wait for this Ready's write: they are already durable locally, or on
 *       a majority of the other members (see {@link ApplyControl#setApplyAheadLimit}).
 * </ol>
 *
 * @param number the Ready's sequence number, which counts from 1 without gaps
 * @param softState the new leader and role, or null if unchanged
 * @param hardState the new term, vote and commit index, or null if unchanged
 * @param readStates the ReadIndex requests that have been confirmed
 * @param entries the entries to append to the log
 * @param snapshot the snapshot that replaces the log and the state machine, or null; its index
 *     counts as applied only after {@code advanceApplied}
 * @param committedEntries the entries to apply
 * @param messages the messages that may be sent at once
 * @param persistedMessages the messages to send only once this Ready is durable
 * @param mustSync whether there are entries, a snapshot, or a new term or vote
 * @param heartbeatRound the sequence number of the heartbeat broadcast in {@link #messages()}, or 0
 *     if there is none. An application that uses leases records the time before it calls {@code
 *     ready()}. Once {@code RaftNode.confirmedRound()} reaches this number, a quorum has confirmed
 *     this leader after that time
 */
public record Ready(
    long number,
    @Nullable SoftState softState,
    @Nullable HardState hardState,
    List<ReadState> readStates,
    List<Entry> entries,
    @Nullable Snapshot snapshot,
    List<Entry> committedEntries,
    List<Message> messages,
    List<Message> persistedMessages,
    boolean mustSync,
    long heartbeatRound) {

  public boolean hasWrites() {
    return hardState != null || snapshot != null || !entries.isEmpty();
  }
}
