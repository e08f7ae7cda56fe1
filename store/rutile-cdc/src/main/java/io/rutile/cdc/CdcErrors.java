package io.rutile.cdc;

import io.rutile.proto.cdcpb.ClusterIDMismatch;
import io.rutile.proto.cdcpb.Compatibility;
import io.rutile.proto.cdcpb.Congested;
import io.rutile.proto.cdcpb.DuplicateRequest;
import io.rutile.proto.cdcpb.Error;
import io.rutile.proto.errorpb.EpochNotMatch;
import io.rutile.proto.errorpb.NotLeader;
import io.rutile.proto.errorpb.RegionNotFound;
import io.rutile.proto.errorpb.ServerIsBusy;
import io.rutile.proto.metapb.Region;
import java.util.List;

/** Builds the errors that end or reject a subscription. Stateless. */
final class CdcErrors {
  private CdcErrors() {}

  static Error notLeader(long regionId) {
    return Error.newBuilder().setNotLeader(NotLeader.newBuilder().setRegionId(regionId)).build();
  }

  static Error regionNotFound(long regionId) {
    return Error.newBuilder()
        .setRegionNotFound(RegionNotFound.newBuilder().setRegionId(regionId))
        .build();
  }

  static Error epochNotMatch(List<Region> current) {
    return Error.newBuilder()
        .setEpochNotMatch(EpochNotMatch.newBuilder().addAllCurrentRegions(current))
        .build();
  }

  static Error congested(long regionId) {
    return Error.newBuilder().setCongested(Congested.newBuilder().setRegionId(regionId)).build();
  }

  static Error duplicateRequest(long regionId) {
    return Error.newBuilder()
        .setDuplicateRequest(DuplicateRequest.newBuilder().setRegionId(regionId))
        .build();
  }

  static Error clusterIdMismatch(long current, long requested) {
    return Error.newBuilder()
        .setClusterIdMismatch(
            ClusterIDMismatch.newBuilder().setCurrent(current).setRequest(requested))
        .build();
  }

  static Error incompatible(String version) {
    return Error.newBuilder()
        .setCompatibility(Compatibility.newBuilder().setRequiredVersion(version))
        .build();
  }

  /**
   * The protocol has no error for a checkpoint below the GC safe point, so this uses the
   * compatibility error. TiCDC retries every error except that one and a cluster ID mismatch, and
   * shows the compatibility error's text to the user.
   */
  static Error checkpointBelowSafePoint(long checkpointTs, long safePoint) {
    return incompatible(
        "checkpoint ts "
            + Long.toUnsignedString(checkpointTs)
            + " is earlier than GC safe point "
            + Long.toUnsignedString(safePoint)
            + "; changes since the checkpoint may have been garbage collected");
  }

  /**
   * Returns the error for changes that the stream missed. Like {@link #checkpointBelowSafePoint},
   * it is not retried. The Java client matches on the prefix "missed changes".
   */
  static Error missedChanges(String cause) {
    return incompatible("missed changes: rows were changed by " + cause);
  }

  static Error noTransactions() {
    return incompatible(
        "a cluster with storage.enable-ttl has no transactional keys, unless it also has"
            + " storage.api-version = 2");
  }

  static Error serverIsBusy(String reason) {
    return Error.newBuilder().setServerIsBusy(ServerIsBusy.newBuilder().setReason(reason)).build();
  }

  /** Translates the region error of a failed snapshot request. */
  static Error ofRegionError(io.rutile.proto.errorpb.Error regionError, long regionId) {
    if (regionError.hasNotLeader()) {
      return Error.newBuilder().setNotLeader(regionError.getNotLeader()).build();
    }
    if (regionError.hasEpochNotMatch()) {
      return Error.newBuilder().setEpochNotMatch(regionError.getEpochNotMatch()).build();
    }
    if (regionError.hasRegionNotFound()) {
      return regionNotFound(regionId);
    }
    return serverIsBusy(regionError.getMessage());
  }
}
