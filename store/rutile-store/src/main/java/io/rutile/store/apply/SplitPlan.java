package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.raftcmdpb.BatchSplitRequest;
import io.rutile.proto.raftcmdpb.SplitRequest;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionErrors;
import io.rutile.store.region.RegionImage;
import java.util.ArrayList;
import java.util.List;

/**
 * The regions that result from a split. Computed by a pure function.
 *
 * @param regions all resulting regions in key order
 * @param derivedIndex the index of the one that keeps the original ID
 */
public record SplitPlan(List<Region> regions, int derivedIndex) {

  /**
   * Computes the result of a split.
   *
   * @throws RegionErrorException unless the keys are ascending and strictly inside the region, and
   *     each new region has an ID for every peer
   */
  public static SplitPlan of(RegionImage image, BatchSplitRequest request) {
    List<SplitRequest> splits = request.getRequestsList();
    checkKeys(image, splits);
    Region region = image.region();
    RegionEpoch epoch =
        region.getRegionEpoch().toBuilder()
            .setVersion(region.getRegionEpoch().getVersion() + splits.size())
            .build();
    List<ByteString> bounds = new ArrayList<>();
    bounds.add(region.getStartKey());
    splits.forEach(split -> bounds.add(split.getSplitKey()));
    bounds.add(region.getEndKey());
    boolean rightDerive = request.getRightDerive();
    List<Region> regions = new ArrayList<>();
    int next = 0;
    for (int i = 0; i <= splits.size(); i++) {
      boolean derived = i == (rightDerive ? splits.size() : 0);
      Region.Builder split = derived ? region.toBuilder() : newRegion(region, splits.get(next++));
      regions.add(
          split
              .setStartKey(bounds.get(i))
              .setEndKey(bounds.get(i + 1))
              .setRegionEpoch(epoch)
              .build());
    }
    return new SplitPlan(List.copyOf(regions), rightDerive ? splits.size() : 0);
  }

  public Region derived() {
    return regions.get(derivedIndex);
  }

  /** Validates split keys, before IDs are allocated. */
  public static void checkKeys(RegionImage image, List<SplitRequest> splits) {
    if (splits.isEmpty()) {
      throw invalidSplit("missing split requests");
    }
    byte[] last = image.start();
    for (SplitRequest split : splits) {
      byte[] key = split.getSplitKey().toByteArray();
      if (key.length == 0) {
        throw invalidSplit("missing split key");
      }
      if (Bytes.compare(key, last) <= 0) {
        throw invalidSplit(
            "split key "
                + Bytes.hex(key)
                + " must be greater than "
                + Bytes.hex(last)
                + " in "
                + image);
      }
      last = key;
    }
    if (!image.contains(last)) {
      throw RegionErrors.keyNotInRegion(last, image.id(), image.start(), image.end());
    }
  }

  private static Region.Builder newRegion(Region region, SplitRequest split) {
    if (split.getNewPeerIdsCount() != region.getPeersCount()) {
      throw invalidSplit(
          "invalid new peer id count, need "
              + region.getPeersCount()
              + ", but got "
              + split.getNewPeerIdsCount());
    }
    Region.Builder created = Region.newBuilder().setId(split.getNewRegionId());
    for (int i = 0; i < region.getPeersCount(); i++) {
      Peer peer = region.getPeers(i);
      created.addPeers(peer.toBuilder().setId(split.getNewPeerIds(i)));
    }
    return created;
  }

  private static RegionErrorException invalidSplit(String reason) {
    return RegionErrors.message(ErrorCodes.RAFTSTORE_UNKNOWN, ErrorCategory.CALLER, reason);
  }
}
