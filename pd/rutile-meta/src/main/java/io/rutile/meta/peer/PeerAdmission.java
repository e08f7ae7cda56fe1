package io.rutile.meta.peer;

import io.grpc.Status;
import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.eraftpb.Message;
import io.rutile.proto.eraftpb.MessageType;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.proto.pdmetapb.PeerView;
import io.rutile.rpc.channel.HostPort;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which incoming frames (batches of Raft messages) are passed to Raft, and records their
 * senders' addresses for the responses.
 *
 * <p>It also detects a member that has lost its data. An initial member's ID is derived from its
 * flags, so a member that restarts on an empty volume looks like a first start, and would vote as
 * if it had never acknowledged anything. Only the other members can tell the difference: an initial
 * member publishes its URLs once its log has entries, and each frame says whether its receiver has
 * published them. If a frame says so and this member's log is empty, this member stops before Raft
 * sees the frame.
 *
 * <p>A member that bootstraps a single-member group generates new IDs instead. In that case only
 * its name and peer URL show that a frame from another group is meant for it.
 *
 * <p>Thread-safe; never blocks.
 */
public final class PeerAdmission {
  /** The status returned to a member that was removed but does not know it. */
  static final Status REMOVED =
      Status.PERMISSION_DENIED.withDescription(
          "etcdserver: the member has been permanently removed from the cluster");

  private static final int MAX_URL_CHARS = 4 << 10;

  private final RaftMetaStore store;
  private final MemberIdentity self;
  private final PeerLinks<?> links;
  private final Consumer<String> onListedInOtherGroup;

  /**
   * @param onListedInOtherGroup called with a sender's peer URL if the sender belongs to another
   *     group, in which a member with this member's name and peer URL has run; must not block
   */
  public PeerAdmission(
      RaftMetaStore store,
      MemberIdentity self,
      PeerLinks<?> links,
      Consumer<String> onListedInOtherGroup) {
    this.store = store;
    this.self = self;
    this.links = links;
    this.onListedInOtherGroup = onListedInOtherGroup;
  }

  /**
   * Returns whether a status is {@link #REMOVED}. The description is compared too, because an
   * access control denial has the same code and must not stop a member.
   */
  public static boolean isRemovedStatus(Status status) {
    return status.getCode() == REMOVED.getCode()
        && Objects.equals(status.getDescription(), REMOVED.getDescription());
  }

  /**
   * Returns OK if the frame's messages may be stepped, and otherwise the status to return to its
   * sender.
   *
   * @param snapshot whether the call is a snapshot transfer, which must carry exactly one snapshot
   *     message
   */
  public Status admit(PeerFrame frame, boolean snapshot) {
    if (frame.getGroupId() != self.groupId() && isThisMemberListedBy(frame.getSender())) {
      onListedInOtherGroup.accept(frame.getSender().getPeerUrl());
    }
    boolean wellFormed = !snapshot || frame.getMessagesCount() == 1;
    for (Message message : frame.getMessagesList()) {
      String mismatch =
          self.describeMismatch(frame.getGroupId(), frame.getClusterId(), message.getTo());
      if (mismatch != null) {
        return toStatus(mismatch);
      }
      // In a forwarded MsgTransferLeader, {@code from} is the transferee and not the sender.
      if (message.getMsgType() != MessageType.MsgTransferLeader
          && store.isRemoved(message.getFrom())) {
        return REMOVED;
      }
      wellFormed &= snapshot == (message.getMsgType() == MessageType.MsgSnapshot);
    }
    if (!wellFormed) {
      return toStatus("a snapshot must be sent in a separate call");
    }
    return frame.hasSender() && frame.getMessagesCount() > 0 ? admit(frame.getSender()) : Status.OK;
  }

  private Status admit(PeerView sender) {
    if (store.isRemoved(sender.getMemberId())) {
      return REMOVED;
    }
    if (sender.getReceiverHasRun() && store.isBlankInitialMember()) {
      store.reportDataLost();
      return toStatus("the member has lost its data");
    }
    if (isFromAbandonedGroup(sender)) {
      return toStatus("the member left the sender's group with force-new-cluster");
    }
    if (isUrl(sender.getPeerUrl())) {
      boolean ahead = sender.getAppliedIndex() > store.progress().applied();
      links.learnAddress(sender.getMemberId(), sender.getPeerUrl(), ahead);
    }
    return Status.OK;
  }

  private boolean isThisMemberListedBy(PeerView sender) {
    return sender.getReceiverHasRun()
        && isUrl(sender.getPeerUrl())
        && store.members().stream()
            .filter(member -> member.getId() == self.memberId())
            .filter(member -> member.getName().equals(sender.getReceiverName()))
            .flatMap(member -> member.getPeerUrlsList().stream())
            .anyMatch(sender.getReceiverPeerUrlsList()::contains);
  }

  /**
   * Returns whether the sender belongs to a group that this member left with force-new-cluster. A
   * sender that this member does not know must have joined after all the entries applied here,
   * including every normal removal. So if it still lists a member that was removed here, that
   * removal was made by force-new-cluster.
   */
  private boolean isFromAbandonedGroup(PeerView sender) {
    return store.members().stream().noneMatch(member -> member.getId() == sender.getMemberId())
        && sender.getMemberIdsList().stream().anyMatch(store::isRemoved);
  }

  private static boolean isUrl(String url) {
    try {
      return url.length() <= MAX_URL_CHARS && HostPort.parse(url).port() > 0;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Returns OK if a call that carries no Raft messages comes from this cluster. */
  Status admit(long groupId, long clusterId) {
    return toStatus(self.describeMismatch(groupId, clusterId, self.memberId()));
  }

  private static Status toStatus(@Nullable String reason) {
    return reason == null ? Status.OK : Status.FAILED_PRECONDITION.withDescription(reason);
  }
}
