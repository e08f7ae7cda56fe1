package io.rutile.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.testing.Nightly;
import io.rutile.proto.cdcpb.ChangeDataEvent;
import io.rutile.proto.cdcpb.ChangeDataGrpc;
import io.rutile.proto.cdcpb.ChangeDataRequest;
import io.rutile.proto.cdcpb.Event;
import io.rutile.proto.metapb.Region;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** CDC clients that do not read, or that have nothing to read. */
class SilentClientsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration SOAK_DURATION = Duration.ofSeconds(Nightly.rounds(45, 600));
  private static final int POLLS = 500;
  private static final long QUOTA_BYTES = 4 << 20;
  private static final byte[] KEY = "row".getBytes(StandardCharsets.UTF_8);
  private static final String VALUE = "v".repeat(64 << 10);
  private static final Pattern SINK_MEMORY_METRIC =
      Pattern.compile("^tikv_cdc_sink_memory_bytes (\\S+)$", Pattern.MULTILINE);

  @TempDir static Path directory;

  private static StoreGroup stores;

  @BeforeAll
  static void start() throws Exception {
    stores =
        new StoreGroup(
            directory,
            1,
            Map.of("cdc.sink-memory-quota", QUOTA_BYTES + "B", "cdc.min-ts-interval", "100ms"));
  }

  @AfterAll
  static void stop() throws Exception {
    stores.close();
  }

  private static StoreNode store() {
    return stores.nodes().getFirst();
  }

  private static Region region() {
    return stores.regionOf(KeyCodec.encode(KEY)).getRegion();
  }

  /** Bytes of events buffered for clients. */
  private static long bufferedBytes() throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create("http://" + store().statusAddress() + "/metrics"))
              .build();
      Matcher found =
          SINK_MEMORY_METRIC.matcher(
              client.send(request, HttpResponse.BodyHandlers.ofString()).body());
      assertThat(found.find()).isTrue();
      return (long) Double.parseDouble(found.group(1));
    }
  }

  /** A client that reads nothing until {@link #read} is called. */
  private static final class StalledClient
      implements ClientResponseObserver<ChangeDataRequest, ChangeDataEvent> {
    private final Queue<Event> events = new ConcurrentLinkedQueue<>();
    private @Nullable ClientCallStreamObserver<ChangeDataRequest> call;

    @Override
    public void beforeStart(ClientCallStreamObserver<ChangeDataRequest> stream) {
      stream.disableAutoRequestWithInitial(0);
      call = stream;
    }

    private void read() {
      call.request(Integer.MAX_VALUE);
    }

    @Override
    public void onNext(ChangeDataEvent message) {
      events.addAll(message.getEventsList());
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }

  private static ChangeDataRequest subscribeRequest() {
    Region region = region();
    return ChangeDataRequest.newBuilder()
        .setRequestId(1)
        .setRegionId(region.getId())
        .setRegionEpoch(region.getRegionEpoch())
        .setCheckpointTs(stores.pd.timestamp())
        .build();
  }

  /** Writes a megabyte, and returns the elapsed nanoseconds. */
  private static long write(StoreGroup group) {
    long startNanos = Clock.system().monotonicNanos();
    for (int i = 0; i < 16; i++) {
      group.commit(KEY, group.prewrite(KEY, VALUE));
    }
    return Clock.system().monotonicNanos() - startNanos;
  }

  /** Repeats the writes while a subscribed client does not read. */
  private static void writeWithStalledClient(Duration time, Runnable writes) {
    StalledClient client = new StalledClient();
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(store().address()).usePlaintext().build();
    try {
      var requests = ChangeDataGrpc.newStub(channel).eventFeedV2(client);
      requests.onNext(subscribeRequest());
      AtomicLong maxBuffered = new AtomicLong();
      await()
          .pollInterval(time.dividedBy(POLLS))
          .during(time)
          .atMost(time.plus(TIMEOUT))
          .until(() -> {
            writes.run();
            return maxBuffered.accumulateAndGet(bufferedBytes(), Math::max)
                < QUOTA_BYTES + 2L * VALUE.length();
          });
      await()
          .atMost(TIMEOUT)
          .until(() -> {
            // Keep writing until the quota is exhausted and the client is dropped.
            stores.commit(KEY, stores.prewrite(KEY, VALUE));
            return bufferedBytes() < VALUE.length();
          });
      client.read();
      await()
          .atMost(TIMEOUT)
          .until(() -> client.events.stream().anyMatch(event -> event.getError().hasCongested()));

    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void stalledClientIsDroppedWithoutBlockingWrites() throws Exception {
    writeWithStalledClient(Duration.ofSeconds(1), () -> write(stores));
    await().atMost(TIMEOUT).until(() -> bufferedBytes() == 0);
  }

  /**
   * Alternates between this store and one without a subscriber, so that a busy machine slows both
   * alike.
   */
  @Test
  @Tag("night")
  void aClientThatDoesNotReadDoesNotSlowWrites(@TempDir Path baselineDir) throws Exception {
    AtomicLong baselineNanos = new AtomicLong();
    AtomicLong subscribedNanos = new AtomicLong();
    try (StoreGroup baseline = new StoreGroup(baselineDir, 1, Map.of())) {
      writeWithStalledClient(
          SOAK_DURATION,
          () -> {
            baselineNanos.addAndGet(write(baseline));
            subscribedNanos.addAndGet(write(stores));
          });
    }
    assertThat((double) baselineNanos.get() / subscribedNanos.get()).isGreaterThan(0.7);
  }

  /** Opens an idle call with raw HTTP/2 frames, since gRPC clients cannot ping this often. */
  @Test
  void frequentPingsDoNotCloseTheConnection() throws Exception {
    String[] address = store().address().split(":");
    try (Socket socket = new Socket(address[0], Integer.parseInt(address[1]))) {
      socket.setSoTimeout((int) TIMEOUT.toMillis());
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
      frame(out, 4, 0, 0, new byte[0]);
      frame(out, 1, 4, 1, headers());
      DataInputStream in = new DataInputStream(socket.getInputStream());
      Clock clock = Clock.system();
      for (byte i = 1; i <= 6; i++) {
        assertThat(clock.awaitMonotonic(clock.monotonicNanos() + 600_000_000L)).isTrue();
        frame(out, 6, 0, 0, new byte[] {i, 0, 0, 0, 0, 0, 0, 0});
        assertThat(pong(in)).isEqualTo(i);
      }
    }
  }

  private static byte[] headers() {
    StringBuilder block = new StringBuilder();
    for (String[] header :
        new String[][] {
          {":method", "POST"},
          {":scheme", "http"},
          {":path", "/cdcpb.ChangeData/EventFeedV2"},
          {":authority", "store"},
          {"content-type", "application/grpc"},
          {"te", "trailers"}
        }) {
      block.append('\0'); // HPACK: a literal name and value
      for (String text : header) {
        block.append((char) text.length()).append(text);
      }
    }
    return block.toString().getBytes(StandardCharsets.US_ASCII);
  }

  private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
      throws IOException {
    out.writeByte(0);
    out.writeShort(payload.length);
    out.writeByte(type);
    out.writeByte(flags);
    out.writeInt(stream);
    out.write(payload);
    out.flush();
  }

  /** Reads frames up to a PING ack; fails on one that ends the connection or the call. */
  private static byte pong(DataInputStream in) throws IOException {
    while (true) {
      int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
      int type = in.readUnsignedByte();
      int flags = in.readUnsignedByte();
      in.readInt();
      byte[] payload = in.readNBytes(length);
      assertThat(type).as("GOAWAY and RST_STREAM are 7 and 3").isNotIn(7, 3);
      if (type == 6 && (flags & 1) == 1) {
        return payload[0];
      }
    }
  }

  @Test
  @Tag("night")
  void keepalivePingsKeepAnIdleStreamOpen() throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forTarget(store().address())
            .usePlaintext()
            .keepAliveTime(10, TimeUnit.SECONDS)
            .keepAliveTimeout(3, TimeUnit.SECONDS)
            .keepAliveWithoutCalls(true)
            .build();
    try (FeedReader reader = new FeedReader(channel)) {
      Clock clock = Clock.system();
      assertThat(clock.awaitMonotonic(clock.monotonicNanos() + SOAK_DURATION.toNanos())).isTrue();
      assertThat(reader.failure()).isNull();
      reader.request(subscribeRequest());
      await()
          .atMost(TIMEOUT)
          .until(() -> reader.resolvedTs(new FeedReader.Key(1, region().getId())) > 0);
    } finally {
      channel.shutdownNow();
    }
  }
}
