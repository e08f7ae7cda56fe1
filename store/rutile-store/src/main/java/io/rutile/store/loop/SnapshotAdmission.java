package io.rutile.store.loop;

import io.rutile.base.bytes.Bytes;
import io.rutile.proto.raftserverpb.ExtraMessage;
import io.rutile.proto.raftserverpb.ExtraMessageType;
import io.rutile.proto.raftserverpb.RaftMessage;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.pd.Admission;
import io.rutile.store.peer.api.StoreContext;
import io.rutile.store.region.LocalRecords;
import org.jspecify.annotations.Nullable;

/**
 * Responds to a leader's snapshot precheck, so that the leader does not build a snapshot that this
 * store would reject. A successful precheck temporarily reserves one of the store's slots for
 * receiving snapshots. The peer need not exist yet. Stateless.
 */
final class SnapshotAdmission {
  private SnapshotAdmission() {}

  /** Returns the response, or null if the message is not a precheck. */
  static @Nullable RaftMessage handlePrecheck(RaftMessage message, StoreContext store) {
    if (!message.hasExtraMsg()
        || message.getExtraMsg().getType() != ExtraMessageType.MsgSnapGenPrecheckRequest) {
      return null;
    }
    boolean canAccept =
        Admission.acceptsSnapshots(store.disk().usage())
            && !store.engine().isLevel0Backlogged()
            && !PeerRemoval.readOrDefaultIfCorrupt(
                () -> isQuarantined(message.getRegionId(), store), true);
    return RaftMessage.newBuilder()
        .setRegionId(message.getRegionId())
        .setFromPeer(message.getToPeer())
        .setToPeer(message.getFromPeer())
        .setRegionEpoch(message.getRegionEpoch())
        .setExtraMsg(
            ExtraMessage.newBuilder()
                .setType(ExtraMessageType.MsgSnapGenPrecheckResponse)
                .setSnapGenPrecheckPassed(
                    canAccept && store.snapshotRegistry().reserve(message.getRegionId())))
        .build();
  }

  /**
   * Whether the region's range is quarantined because of corruption. Uses its last known range on
   * this store, since a precheck carries no range.
   */
  private static boolean isQuarantined(long regionId, StoreContext store) {
    if (!store.directory().isQuarantined(Bytes.EMPTY, Bytes.EMPTY)) {
      return false;
    }
    RegionLocalState last = LocalRecords.regionState(store.engine(), regionId);
    return last != null
        && store
            .directory()
            .isQuarantined(
                last.getRegion().getStartKey().toByteArray(),
                last.getRegion().getEndKey().toByteArray());
  }
}
