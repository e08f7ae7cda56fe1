package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.rutile.base.clock.Clock;
import io.rutile.base.testing.Seeds;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsRequest.Request;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.rpc.buffers.NetworkBuffers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class OversizedBatchesTest {
  private static final int LIMIT = 30_000;

  private static BatchCommandsRequest batch(long firstId, int... valueBytes) {
    BatchCommandsRequest.Builder batch = BatchCommandsRequest.newBuilder().setClientSendTimeNs(1);
    for (int bytes : valueBytes) {
      batch.addRequestIds(firstId + batch.getRequestsCount());
      batch
          .addRequestsBuilder()
          .setRawPut(RawPutRequest.newBuilder().setValue(ByteString.copyFrom(new byte[bytes])));
    }
    return batch.build();
  }

  private static ByteBuf framed(List<BatchCommandsRequest> batches) {
    ByteBuf wire = Unpooled.buffer();
    batches.forEach(batch ->
        wire.writeByte(0).writeInt(batch.getSerializedSize()).writeBytes(batch.toByteArray()));
    return wire;
  }

  @Seeds(20)
  void onlyOversizedMessagesChangeHoweverTheyAreFragmented(long seed) throws IOException {
    Random random = new Random(seed);
    List<BatchCommandsRequest> sent = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      int[] sizes =
          random.ints(random.nextInt(5), 0, random.nextBoolean() ? 99 : 2 * LIMIT).toArray();
      sent.add(batch(random.nextLong(), sizes));
    }
    ByteBuf in = framed(sent);
    ByteBuf out = Unpooled.buffer();
    OversizedBatches filter = new OversizedBatches(LIMIT);
    long returnedWindowBytes = 0;
    while (in.isReadable()) {
      int length = Math.min(in.readableBytes(), 1 + random.nextInt(1 << random.nextInt(15)));
      int capacity = length + filter.pendingBytes();
      ByteBuf fragment = Unpooled.buffer(capacity, capacity);
      returnedWindowBytes += filter.filter(in.readSlice(length), fragment);
      out.writeBytes(fragment);
      assertThat(in.readerIndex() - returnedWindowBytes - out.writerIndex())
          .isBetween(0L, 17L << 10);
    }
    assertThat(returnedWindowBytes + out.writerIndex())
        .as("the window is fully restored")
        .isEqualTo(in.writerIndex());

    for (BatchCommandsRequest original : sent) {
      assertThat(out.readByte()).isZero();
      byte[] message = ByteBufUtil.getBytes(out.readSlice(out.readInt()));
      if (original.getSerializedSize() <= LIMIT) {
        assertThat(message).isEqualTo(original.toByteArray());
        continue;
      }
      BatchCommandsRequest substitute = BatchCommandsRequest.parseFrom(message);
      assertThat(substitute.getRequestIdsList()).isEqualTo(original.getRequestIdsList());
      CodedInputStream stubs = CodedInputStream.newInstance(message);
      for (Request request : original.getRequestsList()) {
        stubs.readTag();
        CodedInputStream stub = stubs.readBytes().newCodedInput();
        assertThat(stub.readTag()).isEqualTo(OversizedBatches.STUB_TAG);
        int bytes = request.getSerializedSize();
        assertThat(OversizedBatches.Stub.read(stub))
            .isEqualTo(
                new OversizedBatches.Stub(
                    Request.RAWPUT_FIELD_NUMBER, bytes > LIMIT - 64 ? bytes : 0));
      }
    }
  }

  @Test
  void aMalformedMessageIsAnError() {
    ByteBuf zeros = Unpooled.buffer().writeByte(0).writeInt(LIMIT + 1).writeZero(LIMIT + 1);
    assertThatThrownBy(() -> new OversizedBatches(LIMIT).filter(zeros, Unpooled.buffer()))
        .isInstanceOf(InvalidProtocolBufferException.class);
  }

  @Test
  void messagesLargerThanAllBuffersPassThroughTls() throws Exception {
    BlockingQueue<Object> events = new LinkedBlockingQueue<>();
    TikvGrpc.TikvImplBase service =
        new TikvGrpc.TikvImplBase() {
          @Override
          public StreamObserver<BatchCommandsRequest> batchCommands(
              StreamObserver<BatchCommandsResponse> out) {
            return new Recorder<>(events, false);
          }
        };
    try (var identity = SelfSigned.identity();
        OnePortServer server =
            OnePortServer.builder()
                .tls(identity)
                .maxRequestBytes(LIMIT)
                .networkBuffers(new NetworkBuffers(2 << 20, Clock.system()))
                .service(service)
                .start()) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", server.port())
              .sslContext(identity.clientContext())
              .overrideAuthority(SelfSigned.NAME)
              .build();
      try {
        var stream = TikvGrpc.newStub(channel).batchCommands(new Recorder<>(events, true));
        stream.onNext(batch(1, 5 << 20));
        stream.onNext(batch(2, 1));
        assertThat(((BatchCommandsRequest) events.poll(1, TimeUnit.MINUTES)).getRequestIdsList())
            .containsExactly(1L);
        assertThat(events.poll(1, TimeUnit.MINUTES)).isEqualTo(batch(2, 1));

        stream.onNext(batch(3, new int[10_000]));
        assertThat(events.poll(1, TimeUnit.MINUTES))
            .as("too many requests to keep their IDs")
            .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private record Recorder<T>(BlockingQueue<Object> events, boolean recordFailures)
      implements StreamObserver<T> {
    @Override
    public void onNext(T message) {
      events.add(message);
    }

    @Override
    public void onError(Throwable failure) {
      if (recordFailures) {
        events.add(Status.fromThrowable(failure).getCode());
      }
    }

    @Override
    public void onCompleted() {}
  }
}
