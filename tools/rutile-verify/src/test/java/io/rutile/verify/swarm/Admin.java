package io.rutile.verify.swarm;

import io.grpc.StatusRuntimeException;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.debugpb.DebugGrpc;
import io.rutile.proto.etcdserverpb.ClusterGrpc;
import io.rutile.proto.etcdserverpb.MemberListRequest;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * What an operator can see of a cluster and ask of it. Any request may fail under faults.
 * Thread-safe.
 */
final class Admin implements AutoCloseable {
  static final int REPLICAS = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Longer, since there is no other member to try, and the metrics page is large. */
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(30);

  private final Cluster cluster;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Map<Long, Server> storesById = new ConcurrentHashMap<>();
  private volatile int preferredPd;

  Admin(Cluster cluster) {
    this.cluster = cluster;
  }

  /** The body of a successful response. */
  private Optional<String> send(int port, String method, String path, String body) {
    return exchange(port, method, path, body)
        .filter(response -> response.statusCode() / 100 == 2)
        .map(HttpResponse::body);
  }

  private Optional<HttpResponse<String>> exchange(
      int port, String method, String path, String body) {
    Duration timeout = path.startsWith("/pd/") ? TIMEOUT : STATUS_TIMEOUT;
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .timeout(timeout)
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .orTimeout(timeout.toSeconds(), TimeUnit.SECONDS)
        .handle((response, _) -> Optional.ofNullable(response))
        .join();
  }

  Optional<String> status(Server store, String method, String path) {
    return send(store.secondPort, method, path, "");
  }

  /** After a failure, the next request goes to another member. */
  Optional<String> pd(String method, String path, Map<String, ?> body) {
    int member = preferredPd;
    Optional<String> response =
        send(
            cluster.pds.get(member).port,
            method,
            "/pd/api/v1/" + path,
            body.isEmpty() ? "" : JsonMapper.shared().writeValueAsString(body));
    if (response.isEmpty()) {
      preferredPd = (member + 1) % cluster.pds.size();
    }
    return response;
  }

  JsonNode pd(String path) {
    return json(pd("GET", path, Map.of()));
  }

  static JsonNode json(Optional<String> page) {
    return JsonMapper.shared().readTree(page.orElse("{}"));
  }

  Optional<Server> pdLeader() {
    String name = pd("leader").path("name").asString("");
    return cluster.pds.stream().filter(member -> member.name.equals(name)).findFirst();
  }

  /** A store has a new ID after it was replaced. */
  Optional<Long> idOf(Server store) {
    loadStores();
    return storesById.keySet().stream()
        .filter(id -> store.equals(storesById.get(id)))
        .max(Long::compare);
  }

  Optional<Server> storeOf(Peer peer) {
    if (!storesById.containsKey(peer.getStoreId())) {
      loadStores();
    }
    return Optional.ofNullable(storesById.get(peer.getStoreId()));
  }

  private void loadStores() {
    for (JsonNode entry : pd("stores").path("stores")) {
      storesById.put(
          entry.at("/store/id").asLong(), cluster.storeAt(entry.at("/store/address").asString()));
    }
  }

  boolean isReady(Server server) {
    return server.isAlive() && (server.isPd ? isVotingMember(server) : isServing(server));
  }

  /** Full readiness can take minutes on a store that has returned with removed replicas. */
  private boolean isServing(Server store) {
    JsonNode checks =
        json(
            exchange(store.secondPort, "GET", "/ready?verbose", "")
                .map(HttpResponse::body)
                .filter(body -> body.startsWith("{")));
    return checks.path("store_serving").asBoolean(false)
        && checks.path("store_healthy").asBoolean(true);
  }

  boolean isIntact(Server store) {
    return status(store, "GET", "/metrics").orElse("").contains("\nrutile_corruptions 0");
  }

  /** A linearizable read shows that the member has caught up. */
  private boolean isVotingMember(Server pd) {
    try {
      return ClusterGrpc.newBlockingStub(cluster.channel(pd))
              .withDeadlineAfter(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
              .memberList(MemberListRequest.newBuilder().setLinearizable(true).build())
              .getMembersList()
              .stream()
              .filter(member -> !member.getIsLearner() && member.getClientURLsCount() > 0)
              .count()
          == cluster.pds.size();
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /** Asks PD for an operator, which it refuses while the region has another. */
  void addOperator(Map<String, ?> operator) {
    pd("POST", "operators", operator);
  }

  void movePeer(Region region, long fromStore, long toStore) {
    addOperator(
        Map.of(
            "name",
            "transfer-peer",
            "region_id",
            region.getId(),
            "from_store_id",
            fromStore,
            "to_store_id",
            toStore));
  }

  /** The IDs of the running stores that have no peer of the region. */
  List<Long> sparesFor(Region region) {
    return cluster.memberStores().stream()
        .filter(Server::isAlive)
        .flatMap(store -> idOf(store).stream())
        .filter(id -> !hasPeer(region, id))
        .toList();
  }

  static boolean hasPeer(Region region, long storeId) {
    return region.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == storeId);
  }

  /** Moves a store's memtables into SST files, as {@code tikv-ctl compact} does. */
  boolean compact(Server store, String cf) {
    try {
      var _ =
          DebugGrpc.newBlockingStub(cluster.channel(store))
              .withDeadlineAfter(2, TimeUnit.MINUTES)
              .compact(CompactRequest.newBuilder().setDb(DB.KV).setCf(cf).build());
      return true;
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
