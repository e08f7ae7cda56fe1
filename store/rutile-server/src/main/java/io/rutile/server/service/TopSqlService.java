package io.rutile.server.service;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.resourceusageagent.ResourceMeteringPubSubGrpc;
import io.rutile.proto.resourceusageagent.ResourceMeteringRequest;
import io.rutile.proto.resourceusageagent.ResourceUsageRecord;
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

  /**
   * @param executor writes to collectors
   */
  TopSqlService(TopSql topSql, Executor executor, OpenStreams streams) {
    this.topSql = topSql;
    this.executor = executor;
    this.streams = streams;
  }

  @Override
  public void subscribe(
      ResourceMeteringRequest request, StreamObserver<ResourceUsageRecord> responses) {
    ServerCallStreamObserver<ResourceUsageRecord> call =
        (ServerCallStreamObserver<ResourceUsageRecord>) responses;
    Collector collector = new Collector(call);
    if (!topSql.subscribe(collector)) {
      collector.end(Status.RESOURCE_EXHAUSTED.withDescription("too many Top SQL subscribers"));
      return;
    }
    Runnable unregister =
        streams.add(
            () -> collector.end(Status.UNAVAILABLE.withDescription("store is shutting down")));
    call.setOnCancelHandler(() -> {
      topSql.unsubscribe(collector);
      unregister.run();
    });
  }

  /** One collector's stream. It misses a report if it has not read the previous one. */
  private final class Collector implements Consumer<List<ResourceUsageRecord>> {
    private final ServerCallStreamObserver<ResourceUsageRecord> call;
    private boolean ended;

    Collector(ServerCallStreamObserver<ResourceUsageRecord> call) {
      this.call = call;
    }

    @Override
    public void accept(List<ResourceUsageRecord> report) {
      executor.execute(() -> write(report));
    }

    private synchronized void write(List<ResourceUsageRecord> report) {
      if (!ended && call.isReady()) {
        report.forEach(call::onNext);
      }
    }

    void end(Status status) {
      topSql.unsubscribe(this);
      synchronized (this) {
        ended = true;
        call.onError(status.asRuntimeException());
      }
    }
  }
}
