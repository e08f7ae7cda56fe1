package io.rutile.verify.swarm;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.pd.PdException;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * An administrator's client for a cluster's status and admin APIs. Any request may fail under
 * faults. Thread-safe.
 */
final class Admin implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Longer than the timeout for PD, since there is no other server to try. */
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(30);

  private final Cluster cluster;
  private final HttpClient http;
  private final Map<Long, Server> storesById = new ConcurrentHashMap<>();
  private volatile int preferredPd;

  Admin(Cluster cluster) {
    this.cluster = cluster;
    this.http = cluster.security.newHttpClient();
  }

  /** Sends a request, and returns the response body, or empty if the request failed. */
  private Optional<String> send(int port, String method, String path, String body) {
    return exchange(port, method, path, body)
        .filter(response -> response.statusCode() / 100 == 2)
        .map(HttpResponse::body);
  }

  private Optional<HttpResponse<String>> exchange(
      int port, String method, String path, String body) {
    Duration timeout = path.startsWith("/pd/") ? TIMEOUT : STATUS_TIMEOUT;
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(cluster.security.url(port) + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .timeout(timeout)
            .build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .orTimeout(timeout.toSeconds(), TimeUnit.SECONDS)
        .handle((response, _) -> Optional.ofNullable(response))
        .join();
  }

  Optional<String> status(Server store, String method, String path) {
    return send(store.statusOrPeerPort, method, path, "");
  }

  /** Sends a request to PD's HTTP API. After a failure, the next request goes to another member. */
  Optional<String> pd(String method, String path, Map<String, ?> body) {
    return sendToPd(method, "/pd/api/v1/" + path, body.isEmpty() ? null : body);
  }

  /** Sends a request for a tool, and throws a transient error unless PD accepts it. */
  void sendToPdOrThrow(String method, String path, @Nullable Object body) {
    if (sendToPd(method, path, body).isEmpty()) {
      throw new PdException(
          PdException.Kind.UNAVAILABLE, "PD did not accept " + method + " " + path);
    }
  }

  private Optional<String> sendToPd(String method, String path, @Nullable Object body) {
    List<Server> members = cluster.memberPds();
    int member = preferredPd % members.size();
    Optional<String> response =
        send(
            members.get(member).port,
            method,
            path,
            body == null ? "" : JsonMapper.shared().writeValueAsString(body));
    if (response.isEmpty()) {
      preferredPd = member + 1;
    }
    return response;
  }

  JsonNode pd(String path) {
    return json(pd("GET", path, Map.of()));
  }

  Command pdCtl(String arguments) {
    return Command.run(cluster.flags("--cacert"), ("pd-ctl " + arguments).split(" "));
  }

  String stateOf(long storeId) {
    return pd("store/" + storeId).at("/store/state_name").asString("");
  }

  /**
   * Pauses balancing but not replica repair; a duration of zero resumes balancing. Returns whether
   * PD accepted the request.
   */
  boolean pauseSchedulers(Duration time) {
    return pd("POST", "schedulers/all", Map.of("delay", time.toSeconds())).isPresent();
  }

  static JsonNode json(Optional<String> body) {
    return JsonMapper.shared().readTree(body.orElse("{}"));
  }

  Optional<Server> pdLeader() {
    String name = pd("leader").path("name").asString("");
    return cluster.pds.stream().filter(member -> member.name.equals(name)).findFirst();
  }

  /** The store's latest ID. A store gets a new ID when it is replaced. */
  Optional<Long> idOf(Server store) {
    return idsOf(List.of(store)).stream().findFirst();
  }

  List<Long> idsOf(List<Server> stores) {
    loadStores();
    return stores.stream().flatMap(store -> latestIdOf(store).stream()).toList();
  }

  private Optional<Long> latestIdOf(Server store) {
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

  /**
   * Checks only part of readiness, because full readiness can take minutes on a store that has
   * restarted with removed replicas.
   */
  private boolean isServing(Server store) {
    if (store.isTikv) {
      return status(store, "GET", "/status").isPresent();
    }
    JsonNode checks = readiness(store);
    return checks.path("store_serving").asBoolean(false)
        && checks.path("store_healthy").asBoolean(true);
  }

  boolean isIntact(Server store) {
    return store.isTikv || readiness(store).path("data_intact").asBoolean(false);
  }

  private JsonNode readiness(Server store) {
    return json(
        exchange(store.statusOrPeerPort, "GET", "/ready?verbose", "")
            .map(HttpResponse::body)
            .filter(body -> body.startsWith("{")));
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
          == cluster.memberPds().size();
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  /**
   * Asks PD for an operator, which replaces the region's current one. Returns whether it started.
   */
  boolean addOperator(Map<String, ?> operator) {
    return pd("POST", "operators", operator).isPresent();
  }

  boolean movePeer(Region region, long fromStore, long toStore) {
    return addOperator(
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
  List<Long> spareStoresFor(Region region) {
    return idsOf(cluster.memberStores().stream().filter(Server::isAlive).toList()).stream()
        .filter(id -> !hasPeer(region, id))
        .toList();
  }

  static boolean hasPeer(Region region, long storeId) {
    return region.getPeersList().stream().anyMatch(peer -> peer.getStoreId() == storeId);
  }

  /** Moves a store's memtables into SST files, as {@code tikv-ctl compact} does. */
  boolean compact(Server store) {
    return compact(store, CompactRequest.newBuilder());
  }

  /** Compacts the files that overlap a range of region keys. */
  boolean compact(Server store, byte[] start, byte[] end) {
    return compact(
        store,
        CompactRequest.newBuilder()
            .setFromKey(ByteString.copyFrom(KeyCodec.dataKey(start)))
            .setToKey(ByteString.copyFrom(KeyCodec.dataKey(end))));
  }

  private boolean compact(Server store, CompactRequest.Builder range) {
    return Stream.of("default", "write")
        .allMatch(cf ->
            Testbed.attempt(() -> debug(store).compact(range.setDb(DB.KV).setCf(cf).build())));
  }

  DebugGrpc.DebugBlockingStub debug(Server store) {
    return DebugGrpc.newBlockingStub(cluster.channel(store)).withDeadlineAfter(2, TimeUnit.MINUTES);
  }

  @Override
  public void close() {
    http.shutdownNow();
  }
}
