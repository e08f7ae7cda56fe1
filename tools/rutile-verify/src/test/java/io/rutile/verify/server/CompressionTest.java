package io.rutile.verify.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.Gzip;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests gzip compression between a client and a store, including in BatchCommands. */
class CompressionTest {
  private static final int FRAMES = 20;
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final ByteString VALUE = ByteString.copyFrom(new byte[50_000]);

  @Test
  void compressedBatchesGiveTheSameResults(@TempDir Path directory) throws Exception {
    Map<String, String> settings =
        Map.of(
            "server.grpc-compression-type", "gzip",
            "server.grpc-min-message-size-to-compress", "100");
    try (OneNode node = OneNode.start(directory, settings);
        OneNode.Client client = node.client(ChannelOptions.DEFAULT.withGzip(new Gzip(100)))) {
      Context context = client.context(KEY.toByteArray());
      RawPutRequest put =
          RawPutRequest.newBuilder().setContext(context).setKey(KEY).setValue(VALUE).build();
      assertThat(client.tikv().rawPut(put).getError()).isEmpty();

      BlockingQueue<BatchCommandsResponse> responses = new LinkedBlockingQueue<>();
      StreamObserver<BatchCommandsRequest> frames =
          TikvGrpc.newStub(client.channels.channel(node.store.address()))
              .batchCommands(new ResponseObserver(responses));
      RawGetRequest get = RawGetRequest.newBuilder().setContext(context).setKey(KEY).build();
      for (int i = 0; i < FRAMES; i++) {
        frames.onNext(
            BatchCommandsRequest.newBuilder()
                .addRequests(Request.newBuilder().setRawGet(get))
                .addRequestIds(2L * i)
                .addRequests(Request.newBuilder().setRawPut(put))
                .addRequestIds(2L * i + 1)
                .build());
      }
      int gets = 0;
      for (int received = 0; received < 2 * FRAMES; ) {
        BatchCommandsResponse frame = responses.poll(20, TimeUnit.SECONDS);
        assertThat(frame).as("after %d responses", received).isNotNull();
        received += frame.getResponsesCount();
        for (BatchCommandsResponse.Response response : frame.getResponsesList()) {
          if (response.hasRawGet()) {
            gets++;
            assertThat(response.getRawGet().getValue()).isEqualTo(VALUE);
          }
        }
      }
      assertThat(gets).isEqualTo(FRAMES);
      frames.onCompleted();
    }
  }

  private record ResponseObserver(BlockingQueue<BatchCommandsResponse> queue)
      implements StreamObserver<BatchCommandsResponse> {
    @Override
    public void onNext(BatchCommandsResponse frame) {
      queue.add(frame);
    }

    @Override
    public void onError(Throwable failure) {
      throw new AssertionError(failure);
    }

    @Override
    public void onCompleted() {}
  }
}
