package io.rutile.client.pd;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.base.error.Async;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.ReportBucketsRequest;
import io.rutile.proto.pdpb.ReportBucketsResponse;
import io.rutile.proto.pdpb.RequestHeader;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports region buckets to the PD leader. One call is in flight at a time, and the next carries
 * the newest report of each region that arrived meanwhile. A failed call is not retried, since
 * regions report again. Thread-safe.
 */
final class BucketReports {
  private static final Logger LOG = LoggerFactory.getLogger(BucketReports.class);
  private static final long CALL_TIMEOUT_SECONDS = 10;

  private final LeaderTracker leaders;
  private Map<Long, ReportBucketsRequest> pending = new LinkedHashMap<>();
  private boolean inFlight;

  BucketReports(LeaderTracker leaders) {

    this.leaders = leaders;
  }

  void report(RegionEpoch epoch, Buckets buckets) {
    ReportBucketsRequest request =
        ReportBucketsRequest.newBuilder().setRegionEpoch(epoch).setBuckets(buckets).build();
    synchronized (this) {
      pending.put(buckets.getRegionId(), request);
      if (inFlight) {
        return;
      }
      inFlight = true;
    }
    sendPending();
  }

  private void sendPending() {
    Map<Long, ReportBucketsRequest> reports;
    synchronized (this) {
      if (pending.isEmpty()) {
        inFlight = false;
        return;
      }
      reports = pending;
      pending = new LinkedHashMap<>();
    }
    Async.whenComplete(
        leaders
            .leader()
            .thenAccept(members -> send(members.knownLeader(), members.clusterId(), reports)),
        (sent, failure) -> {
          if (failure != null) {
            LOG.debug("failed to report buckets to PD", failure);
            sendPending();
          }
        });
  }

  private void send(String leader, long clusterId, Map<Long, ReportBucketsRequest> reports) {
    RequestHeader header = RequestHeader.newBuilder().setClusterId(clusterId).build();
    StreamObserver<ReportBucketsRequest> call =
        ClientCalls.asyncClientStreamingCall(
            leaders
                .channel(leader)
                .newCall(
                    PDGrpc.getReportBucketsMethod(),
                    CallOptions.DEFAULT.withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS)),
            new StreamObserver<ReportBucketsResponse>() {
              @Override
              public void onNext(ReportBucketsResponse response) {}

              @Override
              public void onError(Throwable reason) {
                LOG.debug("failed to report buckets to PD", reason);
                sendPending();
              }

              @Override
              public void onCompleted() {
                sendPending();
              }
            });
    for (ReportBucketsRequest report : reports.values()) {
      call.onNext(report.toBuilder().setHeader(header).build());
    }
    call.onCompleted();
  }
}
