package io.rutile.pd;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.rutile.proto.metapb.Buckets;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.pdpb.BootstrapRequest;
import io.rutile.proto.pdpb.PDGrpc;
import io.rutile.proto.pdpb.PutStoreRequest;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.ReportBucketsRequest;
import io.rutile.proto.pdpb.ReportBucketsResponse;
import io.rutile.proto.pdpb.RequestHeader;
import io.rutile.proto.pdpb.StoreHeartbeatRequest;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.channel.ChannelPool;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.LinkedBlockingQueue;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A test fixture with one PD member over real sockets. Its stores and regions exist only as
 * heartbeats.
 */
public final class PdHarness implements AutoCloseable {
  private static final long GIB = 1L << 30;

  private final Path directory;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private PdServer pd;
  private ChannelPool channels;

  /** The scheduling commands that PD sent to region leaders. */
  public final LinkedBlockingQueue<RegionHeartbeatResponse> commands = new LinkedBlockingQueue<>();

  public PdHarness(Path directory) {
    this.directory = directory;
    this.pd = PdServer.start(PdServerConfig.single("pd", directory, "127.0.0.1", 0));
    this.channels = new ChannelPool(ChannelOptions.DEFAULT);
  }

  /** Stops the member and starts it again on the same data. */
  public void restart() {
    channels.close();
    pd.close();
    pd = PdServer.start(PdServerConfig.single("pd", directory, "127.0.0.1", 0));
    channels = new ChannelPool(ChannelOptions.DEFAULT);
  }

  public PdServer pd() {
    return pd;
  }

  public PDGrpc.PDBlockingStub stub() {
    return PDGrpc.newBlockingStub(channels.channel(pd.clientUrl()));
  }

  public RequestHeader header() {
    return RequestHeader.newBuilder().setClusterId(pd.clusterId()).build();
  }

  static Store store(long id) {
    return Store.newBuilder()
        .setId(id)
        .setAddress("127.0.0.1:" + (20160 + id))
        .setVersion("8.5.0")
        .build();
  }

  /**
   * Bootstraps the cluster with this many stores. Store 1 holds the first region, whose ID is 2.
   */
  public void bootstrap(int stores) {
    stub()
        .bootstrap(
            BootstrapRequest.newBuilder()
                .setHeader(header())
                .setStore(store(1))
                .setRegion(region(2, "", "", 1, 1))
                .build());
    for (long id = 2; id <= stores; id++) {
      putStore(id);
    }
    for (long id = 1; id <= stores; id++) {
      stub()
          .storeHeartbeat(
              StoreHeartbeatRequest.newBuilder()
                  .setHeader(header())
                  .setStats(
                      StoreStats.newBuilder()
                          .setStoreId(id)
                          .setCapacity(100 * GIB)
                          .setAvailable(90 * GIB))
                  .build());
    }
  }

  public void putStore(long id) {
    stub().putStore(PutStoreRequest.newBuilder().setHeader(header()).setStore(store(id)).build());
  }

  public static Region region(
      long id, String start, String response, long version, long... stores) {
    Region.Builder region =
        Region.newBuilder()
            .setId(id)
            .setStartKey(ByteString.copyFromUtf8(start))
            .setEndKey(ByteString.copyFromUtf8(response))
            .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(version));
    for (long store : stores) {
      region.addPeers(Peer.newBuilder().setId(id * 10 + store).setStoreId(store));
    }
    return region.build();
  }

  /** Sends region heartbeats on one stream, and waits until PD has the regions. */
  public void report(RegionHeartbeatRequest... reports) {
    StreamObserver<RegionHeartbeatRequest> stream =
        PDGrpc.newStub(channels.channel(pd.clientUrl()))
            .regionHeartbeat(
                new StreamObserver<>() {
                  @Override
                  public void onNext(RegionHeartbeatResponse command) {
                    commands.add(command);
                  }

                  @Override
                  public void onError(Throwable cause) {}

                  @Override
                  public void onCompleted() {}
                });
    for (RegionHeartbeatRequest report : reports) {
      stream.onNext(report.toBuilder().setHeader(header()).build());
    }
    for (RegionHeartbeatRequest report : reports) {
      Awaitility.await()
          .until(() -> {
            JsonNode region = get("/pd/api/v1/region/id/" + report.getRegion().getId());
            return !region.isNull()
                && region.get("leader").get("store_id").asLong() == report.getLeader().getStoreId();
          });
    }
  }

  /** Sends bucket reports on one stream. */
  public void reportBuckets(Buckets... reports) {
    StreamObserver<ReportBucketsRequest> stream =
        PDGrpc.newStub(channels.channel(pd.clientUrl()))
            .reportBuckets(
                new StreamObserver<>() {
                  @Override
                  public void onNext(ReportBucketsResponse response) {}

                  @Override
                  public void onError(Throwable cause) {}

                  @Override
                  public void onCompleted() {}
                });
    for (Buckets buckets : reports) {
      stream.onNext(
          ReportBucketsRequest.newBuilder().setHeader(header()).setBuckets(buckets).build());
    }
  }

  /** Returns the heartbeat of a healthy region that is led by its first peer. */
  public static RegionHeartbeatRequest.Builder healthy(Region region) {
    return RegionHeartbeatRequest.newBuilder()
        .setRegion(region)
        .setLeader(region.getPeers(0))
        .setApproximateSize(10 << 20)
        .setApproximateKeys(1000)
        .setTerm(6);
  }

  /** Sends a GET, which must return status 200, and parses its JSON. */
  public JsonNode get(String path) {
    HttpResponse<String> response = send("GET", path, "");
    if (response.statusCode() != 200) {
      throw new AssertionError(path + ": " + response.statusCode() + " " + response.body());
    }
    return JsonMapper.shared().readTree(response.body());
  }

  public HttpResponse<String> send(String method, String path, String body) {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(pd.clientUrl() + path))
            .method(
                method,
                body.isEmpty()
                    ? HttpRequest.BodyPublishers.noBody()
                    : HttpRequest.BodyPublishers.ofString(body))
            .build();
    try {
      return http.send(request, HttpResponse.BodyHandlers.ofString());
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Sends a GET with an unescaped target, as curl does, and returns the raw response. */
  public static String getVerbatim(PdServer member, String target) throws IOException {
    URI server = URI.create(member.clientUrl());
    try (Socket socket = new Socket(server.getHost(), server.getPort())) {
      String request = "GET " + target + " HTTP/1.1\r\nconnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Posts a body, which must be accepted. */
  public void post(String path, String body) {
    HttpResponse<String> response = send("POST", path, body);
    if (response.statusCode() != 200) {
      throw new AssertionError(path + ": " + response.statusCode() + " " + response.body());
    }
  }

  @Override
  public void close() {
    http.close();
    channels.close();
    pd.close();
  }
}
