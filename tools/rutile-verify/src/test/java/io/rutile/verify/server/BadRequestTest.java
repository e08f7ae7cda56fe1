package io.rutile.verify.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.rutile.cli.testing.OneNode;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.GetRequest;
import io.rutile.proto.kvrpcpb.Mutation;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.proto.kvrpcpb.PrewriteRequest;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that an invalid request gets a clear error, and that its connection keeps working. The
 * store has a memory quota of 1 MiB for requests.
 */
class BadRequestTest {
  private static final byte[] GARBAGE = {(byte) 0xFF, (byte) 0xFF, 0x07, 0x41};

  @TempDir static Path directory;

  /** The logger to which gRPC would write a stack trace for each invalid request. */
  private static final Logger GRPC = Logger.getLogger("io.grpc.internal.SerializingExecutor");

  private static final LogCapture GRPC_LOG_CAPTURE = new LogCapture();

  private static OneNode node;
  private static OneNode.Client client;
  private static Context context;

  private static final class LogCapture extends Handler {
    final ConcurrentLinkedQueue<String> messages = new ConcurrentLinkedQueue<>();

    @Override
    public void publish(LogRecord event) {
      messages.add(event.getMessage());
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  @BeforeAll
  static void start() {
    GRPC.addHandler(GRPC_LOG_CAPTURE);
    node = OneNode.start(directory, Map.of("server.grpc-memory-pool-quota", "1MB"));
    client = node.client();
    context = client.context(new byte[] {'k'});
  }

  @AfterAll
  static void stop() {
    client.close();
    node.close();
    GRPC.removeHandler(GRPC_LOG_CAPTURE);
    assertThat(GRPC_LOG_CAPTURE.messages).isEmpty();
  }

  @AfterEach
  void assertConnectionStillWorks() {
    client.put("k".getBytes(UTF_8), "v".getBytes(UTF_8));
    assertThat(rawGet("k")).isEqualTo("v");
    assertThat(node.fatalErrors).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"RawGet", "KvPrewrite", "Coprocessor", "SplitRegion"})
  void unparsableBytesFailWithAStatus(String method) {
    MethodDescriptor<byte[], byte[]> raw =
        ByteCalls.method("tikvpb.Tikv/" + method, MethodType.UNARY);
    assertThat(
            status(() ->
                ClientCalls.blockingUnaryCall(
                    channel(),
                    raw,
                    CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS),
                    GARBAGE)))
        .isEqualTo(Status.Code.UNKNOWN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"BatchCommands", "BatchRaft", "Raft", "Snapshot"})
  void unparsableBytesEndOnlyTheirStream(String method) throws Exception {
    MethodDescriptor<byte[], byte[]> raw =
        ByteCalls.method("tikvpb.Tikv/" + method, MethodType.BIDI_STREAMING);
    CompletableFuture<Status.Code> ended = new CompletableFuture<>();
    StreamObserver<byte[]> requests =
        ClientCalls.asyncBidiStreamingCall(
            channel().newCall(raw, CallOptions.DEFAULT),
            new StreamObserver<>() {
              @Override
              public void onNext(byte[] response) {}

              @Override
              public void onError(Throwable t) {
                ended.complete(Status.fromThrowable(t).getCode());
              }

              @Override
              public void onCompleted() {
                ended.complete(Status.Code.OK);
              }
            });
    requests.onNext(GARBAGE);
    assertThat(ended.get(20, TimeUnit.SECONDS)).isEqualTo(Status.Code.UNKNOWN);
  }

  @Test
  void anUnknownMethodIsUnimplemented() {
    MethodDescriptor<byte[], byte[]> unknown =
        ByteCalls.method("tikvpb.Tikv/KvTeleport", MethodType.UNARY);
    assertThat(
            status(() ->
                ClientCalls.blockingUnaryCall(channel(), unknown, CallOptions.DEFAULT, GARBAGE)))
        .isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  @Test
  void oversizedKeyIsRejectedWithTheSizeLimit() {
    RawPutResponse tooLong = client.tikv().rawPut(put(new byte[8193], new byte[1]));
    assertThat(tooLong.getError()).contains("8193").contains("8192");
    PrewriteRequest prewrite =
        PrewriteRequest.newBuilder()
            .setContext(context)
            .addMutations(
                Mutation.newBuilder()
                    .setOp(Op.Put)
                    .setKey(ByteString.copyFrom(new byte[9000]))
                    .setValue(ByteString.copyFromUtf8("v")))
            .setPrimaryLock(ByteString.copyFrom(new byte[9000]))
            .setStartVersion(10)
            .setLockTtl(3000)
            .build();
    assertThat(client.tikv().kvPrewrite(prewrite).getErrorsList())
        .singleElement()
        .satisfies(error -> assertThat(error.getAbort()).contains("KeyTooLarge").contains("8192"));
  }

  @Test
  void aRequestForAnotherClusterStoreOrRegionGetsItsTypedError() {
    Context.Builder other = context.toBuilder().setClusterId(context.getClusterId() + 1);
    assertThat(status(() -> client.tikv().rawGet(get(other.build()))))
        .isEqualTo(Status.Code.INVALID_ARGUMENT);
    Context region = context.toBuilder().setRegionId(4711).build();
    assertThat(client.tikv().rawGet(get(region)).getRegionError().getRegionNotFound().getRegionId())
        .isEqualTo(4711);
    Context epoch =
        context.toBuilder()
            .setRegionEpoch(context.getRegionEpoch().toBuilder().setVersion(99))
            .build();
    assertThat(client.tikv().rawGet(get(epoch)).getRegionError().hasEpochNotMatch()).isTrue();
    Context store =
        context.toBuilder().setPeer(context.getPeer().toBuilder().setStoreId(99)).build();
    assertThat(client.tikv().rawGet(get(store)).getRegionError().hasStoreNotMatch()).isTrue();
    assertThat(
            client
                .tikv()
                .kvGet(GetRequest.newBuilder().setContext(region).setVersion(1).build())
                .getRegionError()
                .hasRegionNotFound())
        .isTrue();
  }

  @Test
  void onlyRequestsAboveTheMemoryQuotaAreRejected() {
    assertThat(status(() -> client.tikv().rawPut(put(new byte[] {'k'}, new byte[2 << 20]))))
        .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(client.tikv().rawPut(put(new byte[] {'b'}, new byte[900 << 10])).getError())
        .isEmpty();
  }

  private static ManagedChannel channel() {
    return client.channels.channel(node.store.address());
  }

  private static String rawGet(String key) {
    return client
        .tikv()
        .rawGet(get(context).toBuilder().setKey(ByteString.copyFromUtf8(key)).build())
        .getValue()
        .toStringUtf8();
  }

  private static RawGetRequest get(Context requestContext) {
    return RawGetRequest.newBuilder()
        .setContext(requestContext)
        .setKey(ByteString.copyFromUtf8("k"))
        .build();
  }

  private static RawPutRequest put(byte[] key, byte[] value) {
    return RawPutRequest.newBuilder()
        .setContext(context)
        .setKey(ByteString.copyFrom(key))
        .setValue(ByteString.copyFrom(value))
        .build();
  }

  private static Status.Code status(Runnable call) {
    try {
      call.run();
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }
}
