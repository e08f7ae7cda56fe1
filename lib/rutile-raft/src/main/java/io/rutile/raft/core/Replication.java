package io.rutile.raft.core;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.raft.log.CompactedException;
import io.rutile.raft.log.RaftInvariantException;
import io.rutile.raft.log.SnapshotTemporarilyUnavailableException;
import io.rutile.raft.quorum.CommitGroups;
import io.rutile.raft.tracker.Progress;
import io.rutile.raft.tracker.Progress.SendKind;
import io.rutile.raft.tracker.ProgressState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of log replication and commitment (Raft paper 5.3, 5.4.2; thesis 10.2.1). The
 * public methods let the application observe and tune it.
 *
 * <p>Appends are sent before the leader's own write is durable, and the leader counts itself
 * towards the quorum only after that write. Proposals and responses only schedule a send to a
 * follower. The appends are built with the next Ready, so the work per follower does not grow with
 * the number of proposals.
 */
public final class Replication {
  private final PeerState peer;
  private final Reads reads;

  Replication(PeerState peer, Reads reads) {
    this.peer = peer;
    this.reads = reads;
  }

  /** Sets the maximum size of an append, and the in-flight limits for each follower. */
  public void setAppendLimits(long sizePerMessage, int inflightMessages, long inflightBytes) {
    peer.maxSizePerMessage = sizePerMessage;
    peer.maxInflightMessages = inflightMessages;
    peer.maxInflightBytes = inflightBytes;
    if (peer.role instanceof Leader leader) {
      for (int i = 0; i < leader.progress.size(); i++) {
        leader.progress.at(i).inflights().setLimits(inflightMessages, inflightBytes);
      }
    }
  }

  /** Reports that the entries requested by {@link RaftStorage#prefetch} are readable. */
  public void onEntriesFetched() {
    if (peer.role instanceof Leader leader) {
      leader.scheduleSendToAll(SendKind.ENTRIES);
    }
  }

  /**
   * Restarts the heartbeat interval. Call this when recent appends make a heartbeat unnecessary.
   */
  public void postponeHeartbeat() {
    if (peer.role instanceof Leader leader) {
      leader.ticksSinceHeartbeat = 0;
    }
  }

  /** Whether the entry that was proposed at this index in this term is committed. */
  public boolean isCommitted(long index, long term) {
    return index <= peer.log.committed() && peer.log.matches(index, term);
  }

  /** The last index that has been reported as durable. */
  public long persistedIndex() {
    return peer.log.persisted();
  }

  public long lastTerm() {
    return peer.log.lastTerm();
  }

  /** Whether an entry of this term is committed. Until then, a leader must not serve reads. */
  public boolean commitToCurrentTerm() {
    return peer.commitToCurrentTerm();
  }

  /**
   * The last index that every member is known to have persisted. On a follower, this is just its
   * own persisted index.
   */
  public long replicatedIndex() {
    long lowest = peer.log.persisted();
    if (peer.role instanceof Leader leader) {
      for (int i = 0; i < leader.progress.size(); i++) {
        lowest = Math.min(lowest, leader.progress.at(i).match());
      }
    }
    return lowest;
  }

  /** Whether this peer leads, and has no entries or snapshot left to send to {@code peerId}. */
  public boolean isCaughtUp(long peerId) {
    Progress progress = peer.progressOf(peerId);
    return progress != null && progress.isCaughtUp(peer.log.lastIndex());
  }

  /** Whether the quorum is a single voter, so that a leader can commit on its own write alone. */
  public boolean isSingleVoterQuorum() {
    return peer.quorum().isSingleVoter();
  }

  /**
   * Enables group commit: to commit, an entry must reach members of two of these groups (such as
   * data centres), as well as a majority. Elections and reads still need only a majority. Every
   * member should get the same groups, since any member may be the next leader.
   */
  public void setCommitGroups(CommitGroups groups) {
    peer.commitGroups = groups;
    if (peer.role instanceof Leader leader) {
      advanceCommit(leader);
    }
  }

  /**
   * Whether this leader has applied an entry of its term, and its committed entries have reached
   * two of these groups.
   *
   * @param missingEntries how many of the last entries the second group may lack
   */
  public boolean isCommittedIn(CommitGroups groups, long missingEntries) {
    return peer.role instanceof Leader leader
        && peer.log.termAt(peer.log.applied()) == peer.term()
        && peer.quorum().spans(groups)
        && peer.quorum().committed(leader.progress.matches(), groups) + missingEntries
            >= peer.log.committed();
  }

  /** Whether this peer leads, and its log may hold a conf change that is not applied yet. */
  public boolean hasPendingConf() {
    return peer.role instanceof Leader leader && hasPendingConf(leader);
  }

  /** Becomes the leader of the current term, and appends its empty entry. */
  void becomeLeader() {
    long last = peer.log.lastIndex();
    Leader leader = new Leader(last + 1);
    for (long id : peer.configuration.members()) {
      leader.progress.add(newProgress(id, peer.log.applied(), last + 1));
    }
    peer.role = leader;
    // Assume that the log holds a conf change, since scanning it is too expensive.
    leader.pendingConfIndex = last;
    Progress self = selfProgress(leader);
    if (self != null) {
      self.acknowledge(peer.log.persisted());
      self.updateCommitted(peer.log.committed());
      self.becomeReplicate();
    }
    append(leader, Entry.newBuilder());
  }

  Progress newProgress(long id, long memberSince, long next) {
    return new Progress(
        id, peer.now, memberSince, next, peer.maxInflightMessages, peer.maxInflightBytes);
  }

  private @Nullable Progress selfProgress(Leader leader) {
    return leader.progress.get(peer.id);
  }

  /** Appends an entry of this term and sends it with the next Ready. */
  long append(Leader leader, Entry.Builder entry) {
    long index = peer.log.lastIndex() + 1;
    peer.log.append(entry.setTerm(peer.term()).setIndex(index).build());
    if (entry.getEntryType() != EntryType.EntryNormal) {
      leader.applyAhead.addBarrier(index, peer.log.persisted());
    }
    leader.scheduleSendToAll(SendKind.ENTRIES);
    return index;
  }

  /**
   * Appends a proposal.
   *
   * @throws ProposalDroppedException when the uncommitted tail is too large
   */
  long propose(Leader leader, EntryType type, ByteString context, ByteString data) {
    long size = data.size();
    boolean fits =
        size == 0
            || leader.uncommittedBytes == 0
            || leader.uncommittedBytes + size <= peer.config.maxUncommittedSize();
    if (!fits) {
      throw new ProposalDroppedException(ProposalDroppedException.Reason.TOO_MUCH_UNCOMMITTED);
    }
    leader.uncommittedBytes += size;
    return append(leader, Entry.newBuilder().setEntryType(type).setContext(context).setData(data));
  }

  /** Stops counting entries as uncommitted once a Ready delivers them. */
  void reduceUncommittedSize(List<Entry> entries) {
    if (peer.role instanceof Leader leader) {
      for (Entry entry : entries) {
        if (entry.getIndex() > leader.termStartIndex) {
          leader.uncommittedBytes -= entry.getData().size();
        }
      }
    }
  }

  /** Counts the leader's own durable entries towards the commit index. */
  void onPersisted(Leader leader) {
    Progress self = selfProgress(leader);
    if (self != null && self.acknowledge(peer.log.persisted())) {
      advanceCommit(leader);
    }
  }

  /**
   * Advances the commit index to the highest index that a quorum has reached, if that entry is from
   * this term (paper 5.4.2).
   */
  void advanceCommit(Leader leader) {
    long quorumIndex = peer.committedIndex(leader.progress.matches());
    if (quorumIndex < leader.termStartIndex || quorumIndex <= peer.log.committed()) {
      return;
    }
    boolean isFirstInTerm = peer.log.committed() < leader.termStartIndex;
    peer.log.commitTo(quorumIndex);
    Progress self = selfProgress(leader);
    if (self != null) {
      self.updateCommitted(quorumIndex);
    }
    if (!peer.config.skipBroadcastCommit() || hasPendingConf(leader)) {
      leader.scheduleSendToAll(SendKind.APPEND);
    }
    if (isFirstInTerm) {
      reads.onTermCommitted(leader);
    }
  }

  boolean hasPendingConf(Leader leader) {
    return leader.pendingConfIndex > peer.log.applied();
  }

  void onAppendResponse(Leader leader, Progress from, Message response) {
    from.markActive(peer.now);
    from.updateCommitted(response.getCommit());
    if (response.getReject()) {
      onReject(leader, from, response);
      return;
    }
    if (response.getIndex() > peer.log.lastIndex()) {
      throw new RaftInvariantException(
          "peer " + from.id() + " accepted up to " + response.getIndex() + ", beyond the log");
    }
    boolean isProbeResponse =
        from.state() == ProgressState.PROBE && response.getIndex() == from.match();
    if (!from.acknowledge(response.getIndex()) && !isProbeResponse) {
      return;
    }
    switch (from.state()) {
      case PROBE -> from.becomeReplicate();
      case REPLICATE -> from.inflights().freeTo(response.getIndex());
      case SNAPSHOT -> {
        if (from.isSnapshotUnneeded()) {
          from.becomeReplicate();
        }
      }
    }
    advanceCommit(leader);
    if (from.next() <= peer.log.lastIndex()) {
      leader.scheduleSend(from, SendKind.ENTRIES);
    }
  }

  private void onReject(Leader leader, Progress from, Message response) {
    if (response.getRequestSnapshot() != 0) {
      from.requestSnapshot(response.getRequestSnapshot());
      leader.scheduleSend(from, SendKind.APPEND);
      return;
    }
    long hint = response.getRejectHint();
    if (response.getLogTerm() > 0) {
      hint =
          peer.log.lastIndexWithTermUpTo(
              Math.min(hint, peer.log.lastIndex()), response.getLogTerm());
    }
    if (from.reject(response.getIndex(), hint)) {
      leader.scheduleSend(from, SendKind.APPEND);
    }
  }

  /** Resends whatever the follower may have missed. */
  void onHeartbeatResponse(Leader leader, Progress from, Message response) {
    from.markActive(peer.now);
    from.updateCommitted(response.getCommit());
    from.resumeProbe();
    if (from.match() < peer.log.lastIndex() || from.requestedSnapshot() != 0) {
      leader.scheduleSend(from, SendKind.APPEND);
    } else if (from.state() == ProgressState.PROBE) {
      from.becomeReplicate(); // The follower has the whole log, so no probe is needed.
    }
  }

  /** Falls back to probing, since the appends in flight may be lost. */
  void onUnreachable(Progress to) {
    if (to.state() == ProgressState.REPLICATE) {
      to.becomeProbe();
    }
  }

  void onSnapshotReported(Progress to, boolean ok) {
    if (to.state() == ProgressState.SNAPSHOT) {
      to.onSnapshotReported(ok);
    }
  }

  /** Sends the appends that are due, as far as flow control allows. */
  void sendDueAppends(Leader leader) {
    if (!leader.appendsDue) {
      return;
    }
    leader.appendsDue = false;
    for (int i = 0; i < leader.progress.size(); i++) {
      Progress to = leader.progress.at(i);
      SendKind due = to.takeScheduledSend();
      if (to.id() != peer.id && due != SendKind.NOTHING) {
        sendTo(to, due == SendKind.APPEND);
      }
    }
  }

  private void sendTo(Progress to, boolean sendIfEmpty) {
    boolean allowEmpty = sendIfEmpty;
    while (trySend(to, allowEmpty)) {
      allowEmpty = false;
    }
  }

  private boolean trySend(Progress to, boolean sendIfEmpty) {
    if (to.isPaused() && !(sendIfEmpty && to.state() == ProgressState.REPLICATE)) {
      return false;
    }
    if (to.requestedSnapshot() != 0) {
      return sendSnapshot(to);
    }
    boolean full = to.isPaused();
    if (!sendIfEmpty && to.next() > peer.log.lastIndex()) {
      return false;
    }
    if (!full && !peer.log.prefetch(to.next(), peer.maxSizePerMessage)) {
      return false;
    }
    long prevTerm = peer.log.termAt(to.next() - 1);
    if (prevTerm == -1) {
      return sendSnapshot(to);
    }
    List<Entry> entries;
    try {
      entries = full ? List.of() : peer.log.entries(to.next(), peer.maxSizePerMessage);
    } catch (CompactedException e) {
      return sendSnapshot(to);
    }
    sendAppend(to, prevTerm, entries);
    return !full;
  }

  private void sendAppend(Progress to, long prevTerm, List<Entry> entries) {
    long prev = to.next() - 1;
    Message append =
        peer.message(MessageType.MsgAppend, to.id())
            .setIndex(prev)
            .setLogTerm(prevTerm)
            .addAllEntries(entries)
            .setCommit(peer.log.committed())
            .build();
    long size = 0;
    for (int i = 0; i < entries.size(); i++) {
      size += entries.get(i).getSerializedSize();
    }
    to.onAppendSent(prev + entries.size(), size);
    peer.outbox.send(append);
  }

  private boolean sendSnapshot(Progress to) {
    if (!peer.isActive(to)) {
      return false;
    }
    Snapshot snapshot;
    try {
      snapshot = peer.log.snapshotFor(to.minSnapshotIndex(), to.id());
    } catch (SnapshotTemporarilyUnavailableException e) {
      return false;
    }
    long index = snapshot.getMetadata().getIndex();
    if (index == 0) {
      throw new RaftInvariantException("storage returned an empty snapshot for peer " + to.id());
    }
    to.becomeSnapshot(index);
    peer.outbox.send(peer.message(MessageType.MsgSnapshot, to.id()).setSnapshot(snapshot).build());
    return false;
  }
}
