package io.rutile.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.bench.error.BenchException;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class StoreFailureTest {
  private final LoadConfig config = LoadToolTest.config(LoadConfig.Commit.TWO_PHASE);
  private final Measurement result = new Measurement("store");

  @AutoClose private final ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT);

  @AutoClose("shutdownNow")
  private Server store;

  /** Starts an echo server whose responses pass through {@code fault}. */
  private String startStore(UnaryOperator<StreamObserver<BatchCommandsResponse>> fault)
      throws IOException {
    EchoServer echo = new EchoServer(config.valueBytes(), config.scanLimit());
    TikvGrpc.TikvImplBase service =
        new TikvGrpc.TikvImplBase() {
          @Override
          public StreamObserver<BatchCommandsRequest> batchCommands(
              StreamObserver<BatchCommandsResponse> responses) {
            return echo.batchCommands(fault.apply(responses));
          }
        };
    store =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(service)
            .build()
            .start();
    return "127.0.0.1:" + store.getPort();
  }

  private static StreamObserver<BatchCommandsResponse> noOpObserver() {
    return new StreamObserver<>() {
      @Override
      public void onNext(BatchCommandsResponse frame) {}

      @Override
      public void onError(Throwable cause) {}

      @Override
      public void onCompleted() {}
    };
  }

  @Test
  void lostRequestsCountAsOneErrorEachAndAreSentAgain() throws Exception {
    AtomicInteger streamsToFail = new AtomicInteger(3 * config.connections());
    String address =
        startStore(responses -> {
          if (streamsToFail.getAndDecrement() <= 0) {
            return responses;
          }
          responses.onError(Status.UNAVAILABLE.asException());
          return noOpObserver();
        });

    // A run of zero duration still finishes the first frame of each lane.
    result.start();
    new LoadRun(result, config, new SingleServer(address), null, channels)
        .run(0, 0, LoadToolTest.QUIET);
    result.stop();

    int requests = config.threads() * config.batch();
    assertThat(result.operations()).isGreaterThanOrEqualTo(requests);
    assertThat(result.errors()).isBetween(1L, result.operations());
  }

  @Test
  void aRunWithoutAnySuccessFailsWithTheLastError() {
    result.recordError(Status.UNAVAILABLE.withDescription("crashed").asException());

    assertThatThrownBy(result::requireOperations)
        .isInstanceOf(BenchException.class)
        .hasMessage("store: no operation succeeded; last error: UNAVAILABLE: crashed");
  }

  @Test
  void aFrozenStoresStreamIsCancelled() throws Exception {
    CompletableFuture<Throwable> failure = new CompletableFuture<>();
    BatchStream stream =
        new BatchStream(
            channels.channel(startStore(responses -> noOpObserver()), 0),
            new BatchStream.Receiver() {
              @Override
              public void onResponse(int lane, int slot, Response response) {}

              @Override
              public void onBroken(BatchStream broken, Throwable cause) {
                failure.complete(cause);
              }
            });
    for (int second = 0; second < 10; second++) {
      stream.checkTimeout(); // No response is pending yet.
    }
    assertThat(stream.isBroken()).isFalse();

    stream.send(List.of(Request.getDefaultInstance()), List.of(1L));
    for (int second = 0; second < 5; second++) {
      stream.checkTimeout();
    }

    assertThat(failure.get(1, TimeUnit.MINUTES)).hasMessageContaining("no response for 5 s");
  }
}
