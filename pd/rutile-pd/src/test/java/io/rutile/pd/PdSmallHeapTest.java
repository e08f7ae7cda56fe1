package io.rutile.pd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.rutile.pd.schedule.hot.HotRecord;
import io.rutile.proto.etcdserverpb.KVGrpc;
import io.rutile.proto.etcdserverpb.PutRequest;
import io.rutile.proto.etcdserverpb.RangeRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.WatchCreateRequest;
import io.rutile.proto.etcdserverpb.WatchGrpc;
import io.rutile.proto.etcdserverpb.WatchRequest;
import io.rutile.proto.etcdserverpb.WatchResponse;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.mvccpb.Event;
import io.rutile.proto.pdpb.AskBatchSplitRequest;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.GetMembersRequest;
import io.rutile.proto.pdpb.GetRegionByIDRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.ScanRegionsRequest;
import io.rutile.proto.pdpb.ScatterRegionRequest;
import io.rutile.proto.pdpb.SplitRegionsRequest;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Sends concurrent oversized requests to a PD process with a 128 MB heap. */
@Tag("night")
class PdSmallHeapTest {
  private static final int REGIONS = 30_000;
  private static final int CLIENTS = 6;
  private static final int VALUES = 20;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir private static Path directory;

  private static Process process;
  private static ChannelPool channels;
  private static String url;
  private static RequestHeader header;

  /** The PD process, which exits when its standard input closes. */
  public static final class Main {
    private Main() {}

    public static void main(String[] args) throws IOException {
      Path data = Path.of(args[0]);
      try (PdServer pd = PdServer.start(PdServerConfig.single("pd", data, "127.0.0.1", 0))) {
        Files.move(Files.writeString(data.resolve("url.new"), pd.clientUrl()), data.resolve("url"));
        System.in.readAllBytes();
      }
    }
  }

  @BeforeAll
  static void start() throws IOException, InterruptedException, StatusException {
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseG1GC",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
    channels = new ChannelPool(ChannelOptions.DEFAULT);
    await().atMost(TIMEOUT).until(() -> Files.exists(directory.resolve("url")));
    url = Files.readString(directory.resolve("url"));
    long clusterId =
        pd().getMembers(GetMembersRequest.getDefaultInstance()).getHeader().getClusterId();
    header = RequestHeader.newBuilder().setClusterId(clusterId).build();
    reportRegions();
  }

  private static void reportRegions() throws InterruptedException, StatusException {
    pd().bootstrap(
            BootstrapRequest.newBuilder()
                .setHeader(header)
                .setStore(Store.newBuilder().setId(1).setAddress("127.0.0.1:1").setVersion("8.5.0"))
                .setRegion(PdHarness.region(2, "", "", 1, 1))
                .build());
    var heartbeats = PDGrpc.newBlockingV2Stub(channel()).regionHeartbeat();
    for (int id = 1; id <= REGIONS; id++) {
      heartbeats.write(PdHarness.healthy(region(id)).setHeader(header).build());
    }
    GetRegionByIDRequest last =
        GetRegionByIDRequest.newBuilder().setHeader(header).setRegionId(REGIONS).build();
    await().atMost(TIMEOUT).until(() -> pd().getRegionByID(last).hasRegion());
    heartbeats.cancel("all regions are reported", null);
  }

  private static Region region(int id) {
    return PdHarness.region(id, "t%026d".formatted(id), "t%026d".formatted(id + 1), 2, 1, 2, 3);
  }

  @AfterEach
  void isStillAlive() throws IOException {
    assertThat(process.isAlive()).as(Files.readString(directory.resolve("log"))).isTrue();
  }

  @AfterAll
  static void stop() throws InterruptedException {
    channels.close();
    process.destroyForcibly().waitFor();
  }

  private static Channel channel() {
    return channels.channel(url);
  }

  private static PDGrpc.PDBlockingStub pd() {
    return PDGrpc.newBlockingStub(channel()).withMaxInboundMessageSize(Integer.MAX_VALUE);
  }

  private static KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(channel()).withMaxInboundMessageSize(Integer.MAX_VALUE);
  }

  /**
   * Runs the call from several clients at once. Returns the results of the calls that were not
   * rejected for lack of memory.
   */
  private static <T> List<T> callConcurrently(Callable<T> call) throws InterruptedException {
    List<T> results = new ArrayList<>();
    try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<T> result : clients.invokeAll(Collections.nCopies(CLIENTS, call))) {
        try {
          results.add(result.get());
        } catch (ExecutionException e) {
          assertThat(Status.fromThrowable(e).getCode())
              .as("%s", e)
              .isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
        }
      }
    }
    return results;
  }

  private static HttpURLConnection open(String path) throws IOException {
    return (HttpURLConnection) URI.create(url + "/pd/api/v1" + path).toURL().openConnection();
  }

  private static long countLines(String path, String text) throws IOException {
    try (BufferedReader body =
        new BufferedReader(
            new InputStreamReader(open(path).getInputStream(), StandardCharsets.UTF_8))) {
      return body.lines().filter(line -> line.contains(text)).count();
    }
  }

  @Test
  void regionListsAreComplete() throws InterruptedException, IOException {
    ScanRegionsRequest all = ScanRegionsRequest.newBuilder().setHeader(header).build();
    assertThat(callConcurrently(() -> pd().scanRegions(all).getRegionsCount()))
        .containsOnly(REGIONS);
    assertThat(callConcurrently(() -> countLines("/regions", "start_key")))
        .containsOnly((long) REGIONS);
    assertThat(countLines("/regions/key?limit=20000", "start_key")).isEqualTo(20_000);
  }

  @Test
  void hotRegionHistoryIsComplete() throws IOException {
    Path history = Files.createDirectories(directory.resolve("pd/hot-region"));
    HotRecord record = new HotRecord(1, 2, 20, 1, true, false, "write", 5, 1.5, 2, 3, "61", "62");
    String line = JsonMapper.shared().writeValueAsString(record.toJson());
    Files.write(history.resolve("1970-01-01.jsonl"), Collections.nCopies(120_000, line));

    assertThat(countLines("/hotspot/regions/history", "update_time")).isEqualTo(120_000);
  }

  @Test
  void oversizedBatchesAreRejected() {
    AskBatchSplitRequest ids =
        AskBatchSplitRequest.newBuilder()
            .setHeader(header)
            .setRegion(region(1))
            .setSplitCount(50_000_000)
            .build();
    SplitRegionsRequest split =
        SplitRegionsRequest.newBuilder()
            .setHeader(header)
            .addAllSplitKeys(Collections.nCopies(100_000, ByteString.copyFromUtf8("key")))
            .build();
    ScatterRegionRequest scatter =
        ScatterRegionRequest.newBuilder()
            .setHeader(header)
            .addAllRegionsId(Collections.nCopies(1_000_000, 1L))
            .build();

    assertThat(
            List.of(
                pd().askBatchSplit(ids).getHeader(),
                pd().splitRegions(split).getHeader(),
                pd().scatterRegion(scatter).getHeader()))
        .allMatch(response -> response.getError().getMessage().startsWith("too many"));
  }

  @Test
  void oversizedBodiesAreRejected() throws Exception {
    byte[] body = ("[" + "{},".repeat(2_000_000) + "{}]").getBytes(StandardCharsets.UTF_8);
    Callable<Integer> upload =
        () -> {
          HttpURLConnection post = open("/config/rules");
          post.setDoOutput(true);
          post.getOutputStream().write(body);
          return post.getResponseCode();
        };
    assertThat(upload.call()).isEqualTo(413);
    assertThat(callConcurrently(upload)).hasSize(CLIENTS).isSubsetOf(413, 503);
    assertThat(callConcurrently(() -> put("huge", 15 << 20))).isEmpty();
  }

  private static long put(String key, int bytes) {
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFrom(new byte[bytes]))
            .build();
    return kv().put(put).getHeader().getRevision();
  }

  @Test
  void etcdReadsAreCompleteOrRejected() throws InterruptedException {
    List<Long> revisions = new ArrayList<>();
    for (int i = 0; i < VALUES; i++) {
      revisions.add(put("big/" + i, 1 << 20));
    }
    RangeRequest range =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("big/"))
            .setRangeEnd(ByteString.copyFromUtf8("big0"))
            .build();
    assertThat(callConcurrently(() -> kv().range(range).getKvsCount())).containsOnly(VALUES);

    RequestOp read = RequestOp.newBuilder().setRequestRange(range).build();
    TxnRequest repeated =
        TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(128, read)).build();
    assertThatThrownBy(() -> kv().txn(repeated))
        .isInstanceOf(StatusRuntimeException.class)
        .hasMessageContaining("exceeds the limit");

    assertThat(callConcurrently(() -> watch(range, revisions.getFirst()))).containsOnly(revisions);
  }

  /** Replays the history of the range, resuming whenever the server ends the stream. */
  private static List<Long> watch(RangeRequest range, long from)
      throws InterruptedException, StatusException {
    List<Long> seen = new ArrayList<>();
    while (seen.size() < VALUES) {
      BlockingClientCall<WatchRequest, WatchResponse> call =
          WatchGrpc.newBlockingV2Stub(channel()).watch();
      WatchCreateRequest.Builder create =
          WatchCreateRequest.newBuilder()
              .setKey(range.getKey())
              .setRangeEnd(range.getRangeEnd())
              .setStartRevision(seen.isEmpty() ? from : seen.getLast() + 1);
      call.write(WatchRequest.newBuilder().setCreateRequest(create).build());
      try {
        while (seen.size() < VALUES) {
          for (Event event : call.read().getEventsList()) {
            seen.add(event.getKv().getModRevision());
          }
        }
        call.cancel("all events are seen", null);
      } catch (StatusException e) {
        assertThat(e).hasMessageContaining("fallen behind");
      }
    }
    return seen;
  }
}
