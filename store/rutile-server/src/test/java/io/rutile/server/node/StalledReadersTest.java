package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawGetRequest;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.kvrpcpb.RawPutResponse;
import io.rutile.proto.tikvpb.BatchCommandsRequest;
import io.rutile.proto.tikvpb.BatchCommandsResponse;
import io.rutile.proto.tikvpb.TikvGrpc;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client asks for several times the request quota, and then reads late or never. */
class StalledReadersTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long QUOTA_BYTES = 16 << 20;
  private static final int GETS = 400;
  private static final ByteString KEY = ByteString.copyFromUtf8("row");

  @TempDir static Path directory;
  private static StoreGroup stores;
  private static StoreNode store;
  private static Context context;

  private final List<ClientCall<?, ?>> unread = new ArrayList<>();
  private final Queue<Status.Code> closeCodes = new ConcurrentLinkedQueue<>();
  private final ManagedChannel reader =
      NettyChannelBuilder.forTarget(store.address())
          .usePlaintext()
          .flowControlWindow(64 << 10)
          .maxInboundMessageSize(Integer.MAX_VALUE)
          .build();

  @BeforeAll
  static void start() throws Exception {
    stores =
        new StoreGroup(
            directory,
            1,
            Map.of(
                "server.grpc-memory-pool-quota",
                QUOTA_BYTES + "B",
                "readpool.unified.max-thread-count",
                "2"));
    store = stores.nodes().getFirst();
    context = stores.context(KEY.toByteArray(), store.storeId()).build();
    await().atMost(TIMEOUT).until(() -> !put(KEY, 200 << 10).hasRegionError());
  }

  @AfterEach
  void allMemoryIsReleased() {
    reader.shutdownNow();
    await().atMost(TIMEOUT).until(() -> usedBytes() == 0);
  }

  @AfterAll
  static void stop() throws Exception {
    stores.close();
  }

  @Test
  void aStalledStreamLeavesRoomForOthersAndResumes() throws Exception {
    var stream = TikvGrpc.newBlockingV2Stub(reader).batchCommands();
    stream.write(gets(0, GETS));
    assertOthersAreServed();
    for (int id = GETS; id < GETS + 3; id++) {
      stream.write(gets(id, id + 1));
    }
    stream.halfClose();
    List<Long> answered = new ArrayList<>();
    for (BatchCommandsResponse frame = stream.read(); frame != null; frame = stream.read()) {
      answered.addAll(frame.getRequestIdsList());
      assertThat(frame.getResponsesList())
          .map(BatchCommandsResponse.Response::getRawGet)
          .allMatch(get -> !get.getValue().isEmpty() || get.getRegionError().hasServerIsBusy());
    }
    assertThat(answered).hasSize(GETS + 3).doesNotHaveDuplicates();
  }

  @Test
  void unreadUnaryCallsOfOneConnectionLeaveQuotaForOthers() throws IOException {
    for (int i = 0; i < GETS; i++) {
      sendUnread(TikvGrpc.getRawGetMethod(), get());
    }
    assertOthersAreServed();
  }

  @Test
  @Tag("night")
  void stalledCallsAreCancelledAndTheConnectionStillServes() throws IOException {
    sendUnread(TikvGrpc.getRawGetMethod(), get());
    await().atMost(TIMEOUT).until(() -> usedBytes() > 200 << 10);
    sendUnread(TikvGrpc.getBatchCommandsMethod(), gets(0, GETS));
    assertOthersAreServed();
    await().atMost(TIMEOUT).until(() -> usedBytes() == 0);
    unread.forEach(call -> call.request(GETS));
    await().atMost(TIMEOUT).until(() -> closeCodes.size() == 2);
    assertThat(closeCodes).containsOnly(Status.Code.CANCELLED);
    assertThat(TikvGrpc.newBlockingStub(reader).rawGet(get()).getValue().size())
        .isEqualTo(200 << 10);
  }

  private static void assertOthersAreServed() throws IOException {
    await().atMost(TIMEOUT).until(() -> usedBytes() > QUOTA_BYTES * 2 / 5);
    for (int i = 0; i < 3; i++) {
      assertThat(put(KEY.concat(KEY), 1 << 20)).isEqualTo(RawPutResponse.getDefaultInstance());
      assertThat(stores.tikv(store.storeId()).rawGet(get()).hasRegionError()).isFalse();
    }
    assertThat(usedBytes()).isLessThan(QUOTA_BYTES * 2 / 3);
  }

  private <Q, R> void sendUnread(MethodDescriptor<Q, R> method, Q request) {
    ClientCall<Q, R> call = reader.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            closeCodes.add(status.getCode());
          }
        },
        new Metadata());
    call.sendMessage(request);
    call.halfClose();
    unread.add(call);
  }

  private static RawGetRequest get() {
    return RawGetRequest.newBuilder().setContext(context).setKey(KEY).build();
  }

  private static BatchCommandsRequest gets(long fromId, long toId) {
    BatchCommandsRequest.Builder frame = BatchCommandsRequest.newBuilder();
    LongStream.range(fromId, toId)
        .forEach(id -> frame.addRequestIds(id).addRequestsBuilder().setRawGet(get()));
    return frame.build();
  }

  private static RawPutResponse put(ByteString key, int bytes) {
    ByteString value = ByteString.copyFrom(new byte[bytes]);
    return stores
        .tikv(store.storeId())
        .rawPut(RawPutRequest.newBuilder().setContext(context).setKey(key).setValue(value).build());
  }

  private static long usedBytes() throws IOException {
    String series = "rutile_request_memory_bytes{type=\"in_use\"} ";
    try (InputStream page =
        URI.create("http://" + store.statusAddress() + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(series))
          .mapToLong(line -> (long) Double.parseDouble(line.substring(series.length())))
          .findFirst()
          .orElseThrow();
    }
  }
}
