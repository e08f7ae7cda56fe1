package io.rutile.rpc.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.netty.NettyChannelBuilder;
import io.rutile.base.clock.ManualClock;
import io.rutile.base.memory.MemoryQuota;
import io.rutile.proto.importsstpb.ImportSSTGrpc;
import io.rutile.proto.importsstpb.UploadRequest;
import io.rutile.proto.importsstpb.UploadResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ChunkStreamTest {
  private static final int MB = 1 << 20;
  private static final MethodDescriptor<UploadRequest, UploadResponse> UPLOAD =
      ImportSSTGrpc.getUploadMethod();

  private final ManualClock clock = new ManualClock(0);
  private final StreamLimit oneStream = new StreamLimit(0, 2 * MB, clock);
  private final AtomicInteger openSinks = new AtomicInteger();
  private volatile boolean allowProbes;
  private OnePortServer server;
  private ManagedChannel channel;

  @BeforeEach
  void start() {
    server =
        OnePortServer.builder()
            .onEventLoop()
            .maxRequestBytes(MB)
            .service(
                ServerServiceDefinition.builder(ImportSSTGrpc.SERVICE_NAME)
                    .addMethod(
                        ChunkStream.serve(
                            UPLOAD,
                            CountingSink::new,
                            Thread::startVirtualThread,
                            MemoryQuota.unlimited(),
                            oneStream))
                    .build())
            .start();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
  }

  @Test
  void theLimitFollowsTheNetworkBuffersAndTheWindow() {
    assertThat(new StreamLimit(256 * MB, 2 * MB, clock).available()).isEqualTo(38);
    assertThat(new StreamLimit(256 * MB, MB / 16, clock).available()).isEqualTo(38);
    assertThat(new StreamLimit(256 * MB, 8 * MB, clock).available()).isEqualTo(9);
    assertThat(new StreamLimit(64 * MB, 2 * MB, clock).available()).isEqualTo(9);
  }

  @Test
  void rejectsAStreamOverTheLimitWhenItOpens() throws Exception {
    Client first = openAdmittedStream();
    assertThat(new Client().status.get()).isEqualTo(Code.RESOURCE_EXHAUSTED);
    assertThat(first.finish()).isEqualTo(Code.OK);
    assertThat(new Client().send(1).finish()).isEqualTo(Code.OK);
    awaitIdle();
  }

  @Test
  void abandonedStreamIsEvictedForANewOne() throws Exception {
    Client abandoned = openAdmittedStream();
    // Retry, because the abandoned stream's chunks may still be queued at first, and an active
    // stream is not evicted.
    await()
        .until(() -> {
          clock.advanceNanos(StreamLimit.IDLE_TIMEOUT.toNanos());
          return new Client().send(1).finish() == Code.OK;
        });
    assertThat(abandoned.status.get()).isEqualTo(Code.UNAVAILABLE);
    awaitIdle();
  }

  @Test
  void everyWayToEndAStreamFreesItsSlot() throws Exception {
    openAdmittedStream().call.cancel("gone", null);
    awaitIdle();
    assertThat(openAdmittedStream().send(0).status.get()).isEqualTo(Code.UNKNOWN);
    awaitIdle();
    assertThat(openAdmittedStream().send(2 * MB).status.get()).isNotEqualTo(Code.OK);
    awaitIdle();
  }

  @Test
  void aProbeNeedsNoAdmission() throws Exception {
    allowProbes = true;
    Client first = openAdmittedStream();
    assertThat(new Client().send(1).finish()).isEqualTo(Code.OK);
    assertThat(new Client().send(1).send(1).finish()).isEqualTo(Code.RESOURCE_EXHAUSTED);
    assertThat(first.finish()).isEqualTo(Code.OK);
    awaitIdle();
  }

  @Test
  void streamsWithLargeValuesShareALimit() throws Exception {
    assertThat(new Client().send(600_000).send(700_000).finish()).isEqualTo(Code.OK);
    assertThat(oneStream.tryRetain(0, MB)).isTrue();
    assertThat(new Client().send(600_000).finish()).isEqualTo(Code.RESOURCE_EXHAUSTED);
    assertThat(new Client().send(1000).finish()).isEqualTo(Code.OK);
    awaitIdle();
  }

  private Client openAdmittedStream() {
    Client client = new Client().send(1).send(1);
    await().until(() -> oneStream.available() == 0);
    return client;
  }

  private void awaitIdle() {
    await().until(() -> oneStream.available() == 1 && openSinks.get() == 0);
  }

  private final class CountingSink implements ChunkStream.Sink<UploadRequest, UploadResponse> {
    CountingSink() {
      openSinks.incrementAndGet();
    }

    @Override
    public boolean isSingleChunkExempt() {
      return allowProbes;
    }

    @Override
    public long retainedBytes(UploadRequest chunk) {
      return chunk.getData().size();
    }

    @Override
    public void consume(UploadRequest chunk) {
      if (chunk.getData().isEmpty()) {
        throw new IllegalArgumentException("empty chunk");
      }
    }

    @Override
    public UploadResponse finish() {
      return UploadResponse.getDefaultInstance();
    }

    @Override
    public void close() {
      openSinks.decrementAndGet();
    }
  }

  private final class Client extends ClientCall.Listener<UploadResponse> {
    final ClientCall<UploadRequest, UploadResponse> call =
        channel.newCall(UPLOAD, CallOptions.DEFAULT);
    final CompletableFuture<Code> status = new CompletableFuture<>();

    Client() {
      call.start(this, new Metadata());
      call.request(1);
    }

    Client send(int bytes) {
      call.sendMessage(
          UploadRequest.newBuilder().setData(ByteString.copyFrom(new byte[bytes])).build());
      return this;
    }

    Code finish() throws Exception {
      call.halfClose();
      return status.get();
    }

    @Override
    public void onClose(Status closeStatus, Metadata trailers) {
      status.complete(closeStatus.getCode());
    }
  }
}
