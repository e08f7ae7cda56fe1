package io.rutile.verify.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status.Code;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.kvrpcpb.CommitRequest;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.tikvpb.BatchCommandsEmptyRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.rpc.channel.ChannelPool;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Fuzzes a store's BatchCommands stream. Each request in a batch must be answered once under its
 * ID, unless a wrong cluster ID ends the stream. Unparsable bytes must end it with UNKNOWN. The
 * connection and the store must keep serving.
 */
final class BatchCommandsTarget implements FuzzTarget {
  private static final String BATCH = "tikvpb.Tikv/BatchCommands";
  private static final String RAW_GET = "tikvpb.Tikv/RawGet";
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  private final OneNode node;
  private final ChannelPool channels = new ChannelPool(ByteStream.CHANNEL_OPTIONS);
  private final ManagedChannel channel;
  private final Context context;

  BatchCommandsTarget(Path directory) {
    node = OneNode.start(directory, Map.of());
    channel = channels.channel(node.store.address());
    try (OneNode.Client client = node.client()) {
      // Jazzer runs the seeds on another cluster, which would reject this cluster's ID.
      context = client.context(KEY.toByteArray()).toBuilder().clearClusterId().build();
    }
  }

  @Override
  public String name() {
    return "batch-commands";
  }

  @Override
  public List<byte[]> seeds() {
    Request rawPut =
        Request.newBuilder()
            .setRawPut(RawPutRequest.newBuilder().setContext(context).setKey(KEY).setValue(KEY))
            .build();
    Request rawGet =
        Request.newBuilder()
            .setRawGet(RawGetRequest.newBuilder().setContext(context).setKey(KEY))
            .build();
    Request get =
        Request.newBuilder()
            .setGet(GetRequest.newBuilder().setContext(context).setKey(KEY).setVersion(30))
            .build();
    Request scan =
        Request.newBuilder()
            .setScan(ScanRequest.newBuilder().setContext(context).setLimit(5).setVersion(30))
            .build();
    Request prewrite =
        Request.newBuilder()
            .setPrewrite(
                PrewriteRequest.newBuilder()
                    .setContext(context)
                    .addMutations(Mutation.newBuilder().setKey(KEY).setValue(KEY))
                    .setPrimaryLock(KEY)
                    .setStartVersion(10)
                    .setLockTtl(3000))
            .build();
    Request commit =
        Request.newBuilder()
            .setCommit(
                CommitRequest.newBuilder()
                    .setContext(context)
                    .addKeys(KEY)
                    .setStartVersion(10)
                    .setCommitVersion(20))
            .build();
    Request empty =
        Request.newBuilder().setEmpty(BatchCommandsEmptyRequest.newBuilder().setTestId(9)).build();
    return List.of(
        frame(rawPut, rawGet, empty),
        frame(prewrite),
        frame(get, get, rawGet, rawGet),
        frame(commit, scan),
        frame(Request.getDefaultInstance()));
  }

  private static byte[] frame(Request... requests) {
    BatchCommandsRequest.Builder frame = BatchCommandsRequest.newBuilder();
    for (Request request : requests) {
      frame.addRequests(request).addRequestIds(frame.getRequestsCount());
    }
    return frame.build().toByteArray();
  }

  @Override
  public void check(byte[] input) {
    @Nullable BatchCommandsRequest frame = tryParse(input);
    if (frame != null && frame.getRequestsList().stream().anyMatch(this::hasDelay)) {
      return;
    }
    ByteStream.CallResult result =
        ByteStream.call(channel, BATCH, MethodType.BIDI_STREAMING, input);
    if (frame == null) {
      assertThat(result.status().getCode()).isEqualTo(Code.UNKNOWN);
    } else if (result.status().isOk()) {
      assertThat(responseIds(result.responses()))
          .containsExactlyInAnyOrderElementsOf(
              frame
                  .getRequestIdsList()
                  .subList(0, Math.min(frame.getRequestIdsCount(), frame.getRequestsCount())));
    } else {
      assertThat(result.status().getCode())
          .as(result.status().toString())
          .isEqualTo(Code.INVALID_ARGUMENT);
    }
    byte[] get = RawGetRequest.newBuilder().setContext(context).setKey(KEY).build().toByteArray();
    assertThat(ByteStream.call(channel, RAW_GET, MethodType.UNARY, get).status().isOk()).isTrue();
    assertThat(node.fatalErrors).isEmpty();
  }

  private static @Nullable BatchCommandsRequest tryParse(byte[] input) {
    try {
      return BatchCommandsRequest.parseFrom(UnsafeByteOperations.unsafeWrap(input));
    } catch (InvalidProtocolBufferException e) {
      return null;
    }
  }

  /** Whether it is a test request with a delay, which the store would honor. */
  private boolean hasDelay(Request request) {
    return request.getEmpty().getDelayTime() != 0;
  }

  private static List<Long> responseIds(List<byte[]> frames) {
    List<Long> ids = new ArrayList<>();
    for (byte[] frame : frames) {
      try {
        ids.addAll(BatchCommandsResponse.parseFrom(frame).getRequestIdsList());
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError("unparsable response", e);
      }
    }
    return ids;
  }

  @Override
  public void close() {
    channels.close();
    node.close();
  }
}
