package io.rutile.store.peer.api;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.raft.core.ProposalDroppedException;
import io.rutile.raft.core.RaftNode;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.region.RegionImage;
import org.jspecify.annotations.Nullable;

/** Validates a request's context against a region, in TiKV's order of errors. Stateless. */
public final class RequestChecks {
  private RequestChecks() {}

  public static @Nullable RegionErrorException checkStore(Context context, long storeId) {
    long requestedStoreId = context.getPeer().getStoreId();
    return requestedStoreId == storeId
        ? null
        : RegionErrors.storeNotMatch(requestedStoreId, storeId);
  }

  /** Checks the peer ID, term and epoch. */
  public static @Nullable RegionErrorException checkRegion(
      StoreContext store, Context context, long requestTerm, RegionImage image, long term) {
    long peerId = context.getPeer().getId();
    if (peerId != image.self().getId()) {
      return RegionErrors.mismatchPeerId(peerId, image.self().getId());
    }
    if (!image.initialized()) {
      return RegionErrors.regionNotInitialized(image.id());
    }
    if (requestTerm > 0 && term > requestTerm + 1) {
      return RegionErrors.staleCommand();
    }
    if (!context.hasRegionEpoch()) {
      return RegionErrors.missingEpoch();
    }
    if (context.getRegionEpoch().getVersion() != image.version()) {
      return epochNotMatch(store, context.getRegionEpoch().getVersion(), image);
    }
    return null;
  }

  public static RegionErrorException epochNotMatch(
      StoreContext store, long requestedVersion, RegionImage image) {
    return RegionErrors.epochNotMatch(
        "requested version " + requestedVersion + ", current " + image,
        store.directory().currentRegions(image, store.config().split().rightDerive()));
  }

  public static @Nullable RegionErrorException checkFlashback(RegionImage image, boolean allowed) {
    if (image.region().getIsInFlashback() && !allowed) {
      return RegionErrors.flashbackInProgress(image.id(), image.region().getFlashbackStartTs());
    }
    if (!image.region().getIsInFlashback() && allowed) {
      return RegionErrors.flashbackNotPrepared(image.id());
    }
    return null;
  }

  public static RegionErrorException notLeader(RegionImage image, long leaderId) {
    Peer leader = leaderId == 0 ? null : image.peer(leaderId);
    return RegionErrors.notLeader(image.id(), leader);
  }

  public static RegionErrorException proposalDroppedError(
      ProposalDroppedException e, RegionImage image, RaftNode node) {
    return switch (e.reason()) {
      case NOT_LEADER -> notLeader(image, node.leaderId());
      case TRANSFERRING_LEADER -> RegionErrors.notLeader(image.id(), null);
      case TOO_MUCH_UNCOMMITTED -> RegionErrors.serverIsBusy("raft log is growing too fast");
      case CONF_CHANGE_PENDING, WRONG_JOINT_STATE, INVALID_CONF_CHANGE ->
          RegionErrors.staleCommand();
    };
  }
}
