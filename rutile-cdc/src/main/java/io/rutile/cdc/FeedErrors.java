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

/** Why a subscription ends, in the feed's own errors. Stateless. */
final class FeedErrors {
  private FeedErrors() {}

  static Error notLeader(long regionId) {
    return Error.newBuilder().setNotLeader(NotLeader.newBuilder().setRegionId(regionId)).build();
  }

  static Error notFound(long regionId) {
    return Error.newBuilder()
        .setRegionNotFound(RegionNotFound.newBuilder().setRegionId(regionId))
        .build();
  }

  static Error epoch(List<Region> current) {
    return Error.newBuilder()
        .setEpochNotMatch(EpochNotMatch.newBuilder().addAllCurrentRegions(current))
        .build();
  }

  static Error congested(long regionId) {
    return Error.newBuilder().setCongested(Congested.newBuilder().setRegionId(regionId)).build();
  }

  static Error duplicate(long regionId) {
    return Error.newBuilder()
        .setDuplicateRequest(DuplicateRequest.newBuilder().setRegionId(regionId))
        .build();
  }

  static Error cluster(long current, long requested) {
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

  /** What a snapshot was refused with. */
  static Error of(io.rutile.proto.errorpb.Error refusal, long regionId) {
    if (refusal.hasNotLeader()) {
      return Error.newBuilder().setNotLeader(refusal.getNotLeader()).build();
    }
    if (refusal.hasEpochNotMatch()) {
      return Error.newBuilder().setEpochNotMatch(refusal.getEpochNotMatch()).build();
    }
    if (refusal.hasRegionNotFound()) {
      return notFound(regionId);
    }
    return Error.newBuilder()
        .setServerIsBusy(ServerIsBusy.newBuilder().setReason(refusal.getMessage()))
        .build();
  }
}
