package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.netty.channel.embedded.EmbeddedChannel;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.kvrpcpb.BatchGetRequest;
import io.rutile.rpc.buffers.BufferAccount;
import io.rutile.rpc.buffers.NetworkBuffers;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class ReservingMarshallerTest {
  private static final MethodDescriptor<BatchGetRequest, byte[]> STREAM =
      EchoService.ECHO.toBuilder(
              ProtoUtils.marshaller(BatchGetRequest.getDefaultInstance()),
              EchoService.ECHO.getResponseMarshaller())
          .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
          .build();

  private final MemoryQuota quota = new MemoryQuota(64 << 20);
  private volatile long usedInHandler;

  @Test
  void aCancelledCallsMessageStillCountsWhileItInflates() throws Exception {
    MemoryQuota smallQuota = new MemoryQuota(1 << 20);
    var plain =
        (PrototypeMarshaller<BytesValue>) ProtoUtils.marshaller(BytesValue.getDefaultInstance());
    ServerStreamTracer tracer = newCall(smallQuota, MethodType.UNARY);
    List<Long> used = new ArrayList<>();
    InputStream message =
        new InputStream() {
          @Override
          public int read() {
            CallMemory.current().reserveDecoded(1000);
            used.add(smallQuota.usedBytes());
            return -1;
          }
        };
    tracer.streamClosed(Status.CANCELLED);
    tracer
        .filterContext(Context.ROOT)
        .call(() -> new ReservingMarshaller<>(plain, false).parse(message));
    assertThat(used).containsOnly(1000L);
    assertThat(smallQuota.usedBytes()).isZero();
  }

  @Test
  void anInflatedMessageCountsWhileItIsMeasured() throws Exception {
    MemoryQuota largeQuota = new MemoryQuota(64 << 20);
    var plain =
        (PrototypeMarshaller<BytesValue>) ProtoUtils.marshaller(BytesValue.getDefaultInstance());
    List<Long> used = new ArrayList<>();
    PrototypeMarshaller<BytesValue> recordingMarshaller =
        new PrototypeMarshaller<>() {
          @Override
          public BytesValue getMessagePrototype() {
            used.add(largeQuota.usedBytes());
            return plain.getMessagePrototype();
          }

          @Override
          public Class<BytesValue> getMessageClass() {
            return BytesValue.class;
          }

          @Override
          public InputStream stream(BytesValue value) {
            return plain.stream(value);
          }

          @Override
          public BytesValue parse(InputStream stream) {
            return plain.parse(stream);
          }
        };
    byte[] message = BytesValue.of(ByteString.copyFrom(new byte[1 << 20])).toByteArray();
    newCall(largeQuota, MethodType.BIDI_STREAMING)
        .filterContext(Context.ROOT)
        .run(() -> {
          new ReservingMarshaller<>(recordingMarshaller, true)
              .parse(new ByteArrayInputStream(message));
          CallMemory.current().releaseStreamed();
        });
    assertThat(used).containsExactly(1L << 20);
    assertThat(largeQuota.usedBytes()).isZero();
  }

  @Test
  void stopsInflatingAMessageThatDoesNotFit() throws Exception {
    MemoryQuota smallQuota = new MemoryQuota(1 << 20);
    var plain =
        (PrototypeMarshaller<BytesValue>) ProtoUtils.marshaller(BytesValue.getDefaultInstance());
    var unknownLength = new ByteArrayInputStream(new byte[8 << 20]);
    newCall(smallQuota, MethodType.BIDI_STREAMING)
        .filterContext(Context.ROOT)
        .call(() -> new ReservingMarshaller<>(plain, true).parse(unknownLength));
    assertThat(unknownLength.available()).isGreaterThan(6 << 20);
    assertThat(smallQuota.usedBytes()).isZero();
  }

  @Test
  void aLargeStreamedMessageIsReservedWhileItIsHandled() throws Exception {
    assertThat(send(keys(10_000).toByteArray())).isEqualTo(Status.Code.OK);
    assertThat(usedInHandler).isGreaterThan(1_000_000);
    await().until(() -> quota.usedBytes() == 0);
  }

  @Test
  void fullQuotaRejectsOnlyLargeMessages() throws Exception {
    quota.charge(quota.limitBytes() - 1);
    assertThat(send(keys(10_000).toByteArray())).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
    assertThat(send(keys(1).toByteArray())).isEqualTo(Status.Code.OK);
  }

  @Test
  void anOversizedOrMalformedMessageLeavesNothingReserved() throws Exception {
    assertThat(send(keys(300_000).toByteArray())).isEqualTo(Status.Code.INVALID_ARGUMENT);
    assertThat(send(Arrays.copyOf(keys(10_000).toByteArray(), 9_999))).isNotEqualTo(Status.Code.OK);
    assertThat(quota.usedBytes()).isZero();
  }

  private static CallMemory newCall(MemoryQuota quota, MethodType type) {
    BufferAccount buffers = NetworkBuffers.PROCESS.open(new EmbeddedChannel());
    CallMemory call = new CallMemory(quota, new AtomicLong(), buffers, _ -> {});
    call.serverCallStarted(
        new ServerStreamTracer.ServerCallInfo<byte[], byte[]>() {
          @Override
          public MethodDescriptor<byte[], byte[]> getMethodDescriptor() {
            return EchoService.ECHO.toBuilder().setType(type).build();
          }

          @Override
          public Attributes getAttributes() {
            return Attributes.EMPTY;
          }

          @Override
          public String getAuthority() {
            return "test";
          }
        });
    return call;
  }

  private static BatchGetRequest keys(int count) {
    return BatchGetRequest.newBuilder()
        .addAllKeys(Collections.nCopies(count, ByteString.EMPTY))
        .build();
  }

  private ServerCall.Listener<BatchGetRequest> serve(ServerCall<BatchGetRequest, byte[]> call) {
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(BatchGetRequest request) {
        usedInHandler = quota.usedBytes();
        call.close(Status.OK, new Metadata());
      }
    };
  }

  private Status.Code send(byte[] request) throws InterruptedException {
    ServerServiceDefinition service =
        ServerServiceDefinition.builder("rutile.test.Echo")
            .addMethod(STREAM, (call, _) -> serve(call))
            .build();
    try (OnePortServer server =
        OnePortServer.builder().memoryQuota(quota).service(service).start()) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
      try {
        ClientCalls.blockingV2ServerStreamingCall(
                channel, EchoService.ECHO, CallOptions.DEFAULT, request)
            .read();
        return Status.Code.OK;
      } catch (StatusException e) {
        return e.getStatus().getCode();
      } finally {
        channel.shutdownNow();
      }
    }
  }
}
