package io.rutile.store.peer.leadership;

import com.google.protobuf.ByteString;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.store.apply.AdminOutcome;
import io.rutile.store.apply.ApplyCommand;
import io.rutile.store.disk.DiskSpace;
import io.rutile.store.disk.StoreHealth.Condition;
import io.rutile.store.heal.Quarantine;
import io.rutile.store.pd.Admission;
import io.rutile.store.peer.api.PeerCommand;
import io.rutile.store.peer.api.PeerHost;
import io.rutile.store.peer.log.PeerLog;
import io.rutile.store.peer.log.Replica;
import org.jspecify.annotations.Nullable;

/**
 * The follower's side of a leader transfer: responds to the offers of leadership that {@link
 * LeaderTransfer} sends. Owned by: store loop.
 *
 * <p>A follower normally ignores offers if its store is not fit to lead, or if its data is corrupt
 * or missing. Otherwise it first proves that it could serve. It writes to the data engine, after
 * the entries that it has yet to apply, then syncs its Raft log, and only then accepts.
 *
 * <p>A stopping store declines explicitly, since a leader that is stopping too would otherwise
 * force the transfer.
 */
final class TransferTarget {
  /**
   * The {@code priority} value that marks an offer from a leader whose disk is stalled. A follower
   * with a working disk accepts it even if its store is otherwise not fit to lead.
   */
  static final long URGENT = 1;

  /** The {@code priority} value that marks a follower's request to be offered leadership. */
  static final long REQUEST = 2;

  /**
   * The {@code priority} value that marks a repeated offer from a corrupt leader, after no healthy
   * replica has accepted. A replica that merely shares a file with corrupt data is then a better
   * leader: it can serve, and send the snapshot that a healthy replica may need.
   */
  static final long CORRUPT = 3;

  /** The context that tells a TiKV leader that its offer arrived through the log. */
  private static final ByteString AFTER_LOCKS = ByteString.copyFrom(new byte[] {1});

  private final Replica replica;
  private final PeerLog log;

  /** The latest offer, while the data disk is being probed. */
  private @Nullable Message pending;

  TransferTarget(Replica replica, PeerLog log) {
    this.replica = replica;
    this.log = log;
  }

  void request() {
    if (replica.node().leaderId() != 0 && !replica.node().isLeader()) {
      replica
          .messenger()
          .send(acceptance(ByteString.EMPTY).toBuilder().setPriority(REQUEST).build());
    }
  }

  /** Handles an offer, which carries the leader's term in {@code log_term}. */
  void onOffer(Message offer) {
    if (isFromLeader(offer) && isDeclined(offer)) {
      // Without the term, TiKV and older releases cannot mistake this for an acceptance.
      replica
          .messenger()
          .send(acceptance(ByteString.EMPTY).toBuilder().setReject(true).clearLogTerm().build());
      return;
    }
    if (!isAcceptable(offer)) {
      return;
    }
    if (pending == null) {
      PeerHost host = replica.host();
      long regionId = replica.regionId();
      host.apply(
          new ApplyCommand.Probe(
              regionId, () -> host.post(regionId, new PeerCommand.DataProbed(regionId))));
    }
    pending = offer;
  }

  void onDataProbed() {
    Message offer = pending;
    pending = null;
    if (offer != null && isAcceptable(offer)) {
      log.sendAfterSync(acceptance(ByteString.EMPTY));
    }
  }

  private boolean isAcceptable(Message offer) {
    Condition condition = replica.store().health().condition();
    DiskSpace.Usage usage = replica.store().disk().usage();
    boolean fit =
        offer.getPriority() == URGENT
            ? !condition.isDiskStalled() && usage != DiskSpace.Usage.ALREADY_FULL
            : Admission.acceptsLeaders(condition, usage) && passesCorruptionCheck(offer);
    return fit
        && isFromLeader(offer)
        && replica.node().elections().promotable()
        && !replica.isDataMissing()
        && !replica.isInstalling()
        && !replica.isFrozen();
  }

  private boolean isFromLeader(Message offer) {
    return offer.getFrom() == replica.node().leaderId()
        && offer.getLogTerm() == replica.node().term();
  }

  private boolean isDeclined(Message offer) {
    return replica.store().health().isStopping() && offer.getPriority() != URGENT;
  }

  private boolean passesCorruptionCheck(Message offer) {
    Quarantine quarantine = replica.store().quarantine();
    return !quarantine.covers(replica.image())
        || (offer.getPriority() == CORRUPT && quarantine.isProvenReadable(replica.image()));
  }

  /**
   * Accepts an offer that came through the log, where it follows the leader's replicated
   * pessimistic locks.
   */
  void onLocksApplied(AdminOutcome.TransferLeaderApplied offered) {
    if (offered.peerId() == replica.peerId()
        && offered.term() == replica.node().term()
        && !replica.node().isLeader()) {
      replica.messenger().send(acceptance(AFTER_LOCKS));
    }
  }

  private Message acceptance(ByteString context) {
    return Message.newBuilder()
        .setMsgType(MessageType.MsgTransferLeader)
        .setFrom(replica.peerId())
        .setTo(replica.node().leaderId())
        .setIndex(replica.appliedIndex())
        .setLogTerm(replica.node().term())
        .setContext(context)
        .build();
  }
}
