package io.rutile.pd.service;

import com.google.protobuf.ByteString;
import io.rutile.pd.cluster.BatchScatterer;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.cluster.RegionSplitter;
import io.rutile.pd.core.ClusterException;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.scatter.RegionScatterer;
import io.rutile.proto.pdpb.ErrorType;
import io.rutile.proto.pdpb.GetOperatorRequest;
import io.rutile.proto.pdpb.GetOperatorResponse;
import io.rutile.proto.pdpb.ResponseHeader;
import io.rutile.proto.pdpb.ScatterRegionRequest;
import io.rutile.proto.pdpb.ScatterRegionResponse;
import io.rutile.proto.pdpb.SplitAndScatterRegionsRequest;
import io.rutile.proto.pdpb.SplitAndScatterRegionsResponse;
import io.rutile.proto.pdpb.SplitRegionsRequest;
import io.rutile.proto.pdpb.SplitRegionsResponse;
import java.util.List;
import java.util.Optional;

/** The RPCs that scatter and split regions, and query operators. Work runs on the cluster loop. */
final class ScheduleCalls {
  private ScheduleCalls() {}

  private static ResponseHeader header(LeaderSession session) {
    return ResponseHeader.newBuilder().setClusterId(session.clusterId()).build();
  }

  static ScatterRegionResponse scatter(LeaderSession session, ScatterRegionRequest request) {
    RequestLimits.checkBatch("regions", request.getRegionsIdCount());
    List<Long> regions = regionsOf(request);
    BatchScatterer.Outcome outcome =
        session
            .cluster()
            .scatterer()
            .scatter(
                regions, request.getGroup(), request.getRetryLimit(), request.getSkipStoreLimit());
    if (regions.size() == 1 && !outcome.failures().isEmpty()) {
      // client-go sends one region per request and retries only after an error. Returning an error
      // for a permanent failure would make CREATE TABLE wait until its backoff is exhausted.
      String reason = outcome.failures().values().iterator().next();
      if (request.getRegionsIdCount() == 0 || RegionScatterer.isTransient(reason)) {
        throw ClusterException.unknown(reason);
      }
    }
    return ScatterRegionResponse.newBuilder()
        .setHeader(header(session))
        .setFinishedPercentage(outcome.finishedPercentage())
        .addAllFailedRegionsId(outcome.failedIds())
        .build();
  }

  static List<Long> regionsOf(ScatterRegionRequest request) {
    return request.getRegionsIdCount() > 0
        ? request.getRegionsIdList()
        : List.of(legacyRegionId(request));
  }

  @SuppressWarnings("deprecation") // older clients name one region this way
  private static long legacyRegionId(ScatterRegionRequest request) {
    return request.getRegionId() == 0 ? request.getRegion().getId() : request.getRegionId();
  }

  static SplitRegionsResponse split(LeaderSession session, SplitRegionsRequest request) {
    RegionSplitter.Outcome outcome =
        split(session, request.getSplitKeysList(), request.getRetryLimit());
    return SplitRegionsResponse.newBuilder()
        .setHeader(header(session))
        .setFinishedPercentage(outcome.finishedPercentage())
        .addAllRegionsId(outcome.regionIds())
        .build();
  }

  static SplitAndScatterRegionsResponse splitAndScatter(
      LeaderSession session, SplitAndScatterRegionsRequest request) {
    RegionSplitter.Outcome split =
        split(session, request.getSplitKeysList(), request.getRetryLimit());
    BatchScatterer.Outcome scattered =
        session
            .cluster()
            .scatterer()
            .scatter(split.regionIds(), request.getGroup(), request.getRetryLimit(), false);
    return SplitAndScatterRegionsResponse.newBuilder()
        .setHeader(header(session))
        .setSplitFinishedPercentage(split.finishedPercentage())
        .setScatterFinishedPercentage(scattered.finishedPercentage())
        .addAllRegionsId(split.regionIds())
        .build();
  }

  private static RegionSplitter.Outcome split(
      LeaderSession session, List<ByteString> keys, long retries) {
    RequestLimits.checkBatch("split keys", keys.size());
    return session
        .cluster()
        .splitter()
        .split(keys.stream().map(ByteString::toByteArray).toList(), retries);
  }

  static GetOperatorResponse operator(LeaderSession session, GetOperatorRequest request) {
    Cluster cluster = session.cluster();
    Optional<Operator> found =
        cluster
            .loop()
            .call(() ->
                Optional.ofNullable(cluster.scheduling().operators().latest(request.getRegionId())))
            .join();
    Operator operator =
        found.orElseThrow(() -> new ClusterException(ErrorType.REGION_NOT_FOUND, "Not Found"));
    return GetOperatorResponse.newBuilder()
        .setHeader(header(session))
        .setRegionId(request.getRegionId())
        .setDesc(ByteString.copyFromUtf8(operator.description()))
        .setKind(ByteString.copyFromUtf8(operator.kind().wireName()))
        .setStatus(operator.status())
        .build();
  }
}
