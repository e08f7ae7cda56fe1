package io.rutile.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.CommitResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.BatchCommandsResponse.Response;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.net.InetSocketAddress;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BackgroundCommitsTest {
  private final BlockingQueue<CommitRequest> commits = new LinkedBlockingQueue<>();

  /** Rejects the first commit on a stream, as a region does after a split. */
  private final class SplittingStore extends TikvGrpc.TikvImplBase {
    @Override
    public StreamObserver<BatchCommandsRequest> batchCommands(
        StreamObserver<BatchCommandsResponse> responses) {
      return new StreamObserver<>() {
        private boolean refused;

        @Override
        public void onNext(BatchCommandsRequest frame) {
          CommitResponse.Builder response = CommitResponse.newBuilder();
          if (!refused) {
            refused = true;
            response.setRegionError(Error.newBuilder().setMessage("epoch not match"));
          }
          commits.add(frame.getRequests(0).getCommit());
          responses.onNext(
              BatchCommandsResponse.newBuilder()
                  .addResponses(Response.newBuilder().setCommit(response))
                  .addRequestIds(frame.getRequestIds(0))
                  .build());
        }

        @Override
        public void onError(Throwable cause) {
          // The test is over.
        }

        @Override
        public void onCompleted() {
          responses.onCompleted();
        }
      };
    }
  }

  @Test
  void aCommitThatItsRegionRefusesIsSentAgain() throws Exception {
    LoadConfig config = LoadToolTest.config(LoadConfig.Commit.ASYNC);
    Server store =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .addService(new SplittingStore())
            .build()
            .start();
    try (ChannelPool channels = new ChannelPool(ChannelOptions.DEFAULT)) {
      Measurement result = new Measurement("store");
      Routes routes = new SingleServer("127.0.0.1:" + store.getPort());
      LoadRun run = new LoadRun(result, config, routes, null, channels);

      run.backgroundCommits().send(0, new byte[][] {{'a'}, {'b'}}, 5, 7);

      CommitRequest first = commits.poll(1, TimeUnit.MINUTES);
      assertThat(first.getKeysCount()).isEqualTo(2);
      assertThat(first.getCommitVersion()).isEqualTo(7);
      assertThat(commits.poll(1, TimeUnit.MINUTES)).isEqualTo(first);
    } finally {
      store.shutdownNow();
    }
  }
}
