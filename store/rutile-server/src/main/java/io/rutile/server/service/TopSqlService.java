package io.rutile.server.service;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.resourceusageagent.ResourceMeteringPubSubGrpc;
import io.rutile.proto.resourceusageagent.ResourceMeteringRequest;
import io.rutile.proto.resourceusageagent.ResourceUsageRecord;
import io.rutile.rpc.server.LongLivedCall;
import io.rutile.rpc.server.OpenStreams;
import io.rutile.txn.usage.TopSql;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Streams Top SQL reports to collectors such as ng-monitoring. */
final class TopSqlService extends ResourceMeteringPubSubGrpc.ResourceMeteringPubSubImplBase {
  private final TopSql topSql;
  private final Executor executor;
  private final OpenStreams streams;

  /** The {@code executor} writes to collectors. */
  TopSqlService(TopSql topSql, Executor executor, OpenStreams streams) {
    this.topSql = topSql;
    this.executor = executor;
    this.streams = streams;
  }

  @Override
  public void subscribe(
      ResourceMeteringRequest request, StreamObserver<ResourceUsageRecord> responses) {
    LongLivedCall<ResourceUsageRecord> call = LongLivedCall.open(responses, streams);
    Consumer<List<ResourceUsageRecord>> collector =
        report -> executor.execute(() -> write(call, report));
    if (topSql.subscribe(collector)) {
      call.whenEnded(() -> topSql.unsubscribe(collector));
    } else {
      call.end(Status.RESOURCE_EXHAUSTED.withDescription("too many Top SQL subscribers"));
    }
  }

  /** Sends a report, or drops it if the collector has not read the previous one. */
  private static void write(
      LongLivedCall<ResourceUsageRecord> call, List<ResourceUsageRecord> report) {
    if (call.isReady()) {
      report.forEach(call::send);
    }
  }
}
