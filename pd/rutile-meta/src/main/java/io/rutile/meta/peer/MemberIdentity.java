package io.rutile.meta.peer;

import io.rutile.meta.RaftMetaStore;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.proto.pdmetapb.PeerFrame;
import io.rutile.proto.pdmetapb.PeerView;
import io.rutile.rpc.channel.IdentityCheck;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * This member's cluster, group and member IDs, which identify it in every frame (batch of Raft
 * messages) that it sends. Clusters bootstrapped with the same settings have the same group and
 * member IDs, so the cluster ID must match too, once both sides know it. Thread-safe.
 */
public final class MemberIdentity {
  private final long groupId;
  private final long memberId;
  private volatile LongSupplier storedClusterId = () -> 0;
  private volatile long clusterId;
  private volatile @Nullable RaftMetaStore store;

  public MemberIdentity(long groupId, long memberId) {
    this.groupId = groupId;
    this.memberId = memberId;
  }

  /** Sets the source of the cluster ID, which returns 0 while it is unknown. */
  public void attachClusterId(LongSupplier source) {
    storedClusterId = source;
  }

  /** Sets the store whose member list and applied index are included in outgoing frames. */
  public void attachStore(RaftMetaStore metaStore) {
    store = metaStore;
  }

  long groupId() {
    return groupId;
  }

  long memberId() {
    return memberId;
  }

  public long clusterId() {
    if (clusterId == 0) {
      long stored = storedClusterId.getAsLong();
      if (stored != 0) {
        clusterId = stored;
      }
    }
    return clusterId;
  }

  /** Creates a frame without messages for member {@code to}. */
  public PeerFrame.Builder newFrame(long to) {
    PeerFrame.Builder frame = PeerFrame.newBuilder().setGroupId(groupId).setClusterId(clusterId());
    RaftMetaStore metaStore = store;
    return metaStore == null ? frame : frame.setSender(senderInfo(metaStore, to));
  }

  private PeerView.Builder senderInfo(RaftMetaStore metaStore, long to) {
    PeerView.Builder view =
        PeerView.newBuilder().setMemberId(memberId).setAppliedIndex(metaStore.progress().applied());
    for (MemberRecord member : metaStore.members()) {
      view.addMemberIds(member.getId());
      if (member.getId() == memberId && member.getPeerUrlsCount() > 0) {
        view.setPeerUrl(member.getPeerUrls(0));
      } else if (member.getId() == to) {
        view.setReceiverHasRun(member.getClientUrlsCount() > 0)
            .setReceiverName(member.getName())
            .addAllReceiverPeerUrls(member.getPeerUrlsList());
      }
    }
    return view;
  }

  /** Returns why a frame is not for this member, or null if it is. Callers match on the wording. */
  @Nullable String describeMismatch(long group, long cluster, long to) {
    long localClusterId = clusterId();
    if (cluster != 0 && localClusterId != 0 && cluster != localClusterId) {
      return IdentityCheck.mismatchMessage(
          "cluster", Long.toUnsignedString(cluster), localClusterId);
    }
    if (group != groupId) {
      return IdentityCheck.mismatchMessage(
          "cluster", "group " + Long.toUnsignedString(group), groupId);
    }
    return to == memberId
        ? null
        : IdentityCheck.mismatchMessage("member", Long.toUnsignedString(to), memberId);
  }
}
