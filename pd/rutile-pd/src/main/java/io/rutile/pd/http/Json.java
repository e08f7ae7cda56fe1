package io.rutile.pd.http;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.text.Texts;
import io.rutile.pd.config.GoDuration;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.core.StoreScores;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Store;
import io.rutile.proto.metapb.StoreLabel;
import io.rutile.proto.pdpb.Member;
import io.rutile.proto.pdpb.PeerStats;
import io.rutile.proto.pdpb.StoreStats;
import io.rutile.rpc.http.HttpResponse;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import tools.jackson.core.JsonGenerator;

/** The JSON formats of PD's API. Fields that TiKV's PD omits when zero are omitted here too. */
public final class Json {
  private static final double MAX_INTEGER = 1e15;

  private Json() {}

  /** Returns an ID as an unsigned JSON number. */
  public static Object id(long id) {
    return id >= 0 ? (Object) id : new BigInteger(Long.toUnsignedString(id));
  }

  /** Formats as Go does: integers have no fraction, and ordinary magnitudes no exponent. */
  public static Object number(double value) {
    if (value == Math.rint(value) && Math.abs(value) < MAX_INTEGER) {
      return (long) value;
    }
    return Double.isFinite(value) ? new BigDecimal(Double.toString(value)) : (Object) value;
  }

  private static void putIfNonZero(Map<String, Object> json, String key, Object value) {
    boolean absent =
        value.equals(0)
            || value.equals(0L)
            || value.equals("")
            || value.equals(false)
            || (value instanceof List<?> list && list.isEmpty());
    if (!absent) {
      json.put(key, value);
    }
  }

  static Map<String, Object> member(Member member) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", member.getName());
    json.put("member_id", id(member.getMemberId()));
    json.put("peer_urls", List.copyOf(member.getPeerUrlsList()));
    json.put("client_urls", List.copyOf(member.getClientUrlsList()));
    putIfNonZero(json, "leader_priority", member.getLeaderPriority());
    putIfNonZero(json, "deploy_path", member.getDeployPath());
    putIfNonZero(json, "binary_version", member.getBinaryVersion());
    putIfNonZero(json, "git_hash", member.getGitHash());
    return json;
  }

  static Map<String, Object> store(StoreInfo store, ClusterImage image) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("store", storeMeta(store, image));
    json.put("status", storeStatus(store, image));
    return json;
  }

  private static Map<String, Object> storeMeta(StoreInfo store, ClusterImage image) {
    Store meta = store.meta();
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", id(meta.getId()));
    json.put("address", meta.getAddress());
    putIfNonZero(json, "state", meta.getStateValue());
    List<Object> labels = new ArrayList<>();
    for (StoreLabel label : meta.getLabelsList()) {
      Map<String, Object> pair = new LinkedHashMap<>();
      pair.put("key", label.getKey());
      pair.put("value", label.getValue());
      labels.add(pair);
    }
    putIfNonZero(json, "labels", labels);
    json.put("version", meta.getVersion());
    putIfNonZero(json, "peer_address", meta.getPeerAddress());
    putIfNonZero(json, "status_address", meta.getStatusAddress());
    putIfNonZero(json, "git_hash", meta.getGitHash());
    putIfNonZero(json, "start_timestamp", meta.getStartTimestamp());
    putIfNonZero(json, "deploy_path", meta.getDeployPath());
    putIfNonZero(json, "last_heartbeat", meta.getLastHeartbeat());
    putIfNonZero(json, "physically_destroyed", meta.getPhysicallyDestroyed());
    putIfNonZero(json, "node_state", meta.getNodeStateValue());
    long maxDown = image.config().schedule().maxStoreDownTime().duration().toNanos();
    json.put("state_name", store.stateName(image.nowNanos(), maxDown));
    return json;
  }

  private static Map<String, Object> storeStatus(StoreInfo store, ClusterImage image) {
    StoreStats stats = store.stats();
    StoreRegions regions = image.regions().onStore(store.id());
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("capacity", Texts.bytes(stats.getCapacity()));
    json.put("available", Texts.bytes(stats.getAvailable()));
    json.put("used_size", Texts.bytes(stats.getUsedSize()));
    json.put("leader_count", regions.leaderCount());
    json.put("leader_weight", number(store.settings().leaderWeight()));
    json.put(
        "leader_score",
        number(StoreScores.leaderScore(store, regions, image.config().schedule(), 0)));
    json.put("leader_size", regions.leaderSizeMib());
    json.put("region_count", regions.regionCount());
    json.put("region_weight", number(store.settings().regionWeight()));
    json.put(
        "region_score",
        number(StoreScores.regionScore(store, regions, image.config().schedule(), 0)));
    json.put("region_size", regions.regionSizeMib());
    putIfNonZero(json, "learner_count", regions.learners().size());
    putIfNonZero(json, "witness_count", regions.witnesses());
    putIfNonZero(json, "pending_peer_count", regions.pending().size());
    putIfNonZero(json, "slow_score", stats.getSlowScore());
    putIfNonZero(json, "sending_snap_count", stats.getSendingSnapCount());
    putIfNonZero(json, "receiving_snap_count", stats.getReceivingSnapCount());
    putIfNonZero(json, "is_busy", stats.getIsBusy());
    long startSeconds = store.meta().getStartTimestamp();
    long lastHeartbeatNanos = store.meta().getLastHeartbeat();
    if (startSeconds > 0) {
      json.put("start_ts", Units.time(startSeconds * 1000));
    }
    if (lastHeartbeatNanos > 0) {
      json.put("last_heartbeat_ts", Units.time(lastHeartbeatNanos / 1_000_000));
      long upNanos = lastHeartbeatNanos - startSeconds * 1_000_000_000L;
      if (startSeconds > 0 && upNanos > 0) {
        json.put("uptime", GoDuration.text(Duration.ofNanos(upNanos)));
      }
    }
    return json;
  }

  static Map<String, Object> peer(Peer peer) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", id(peer.getId()));
    json.put("store_id", id(peer.getStoreId()));
    putIfNonZero(json, "role", peer.getRoleValue());
    json.put("role_name", peer.getRole().name());
    putIfNonZero(json, "is_learner", peer.getRole() == PeerRole.Learner);
    putIfNonZero(json, "is_witness", peer.getIsWitness());
    return json;
  }

  static Map<String, Object> region(RegionInfo region) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", id(region.id()));
    json.put("start_key", Bytes.hex(region.startKey()));
    json.put("end_key", Bytes.hex(region.endKey()));
    Map<String, Object> epoch = new LinkedHashMap<>();
    epoch.put("conf_ver", region.epoch().getConfVer());
    epoch.put("version", region.epoch().getVersion());
    json.put("epoch", epoch);
    json.put("peers", region.peers().stream().map(Json::peer).toList());
    json.put("leader", peer(region.leaderHint()));
    putIfNonZero(json, "down_peers", region.downPeers().stream().map(Json::downPeer).toList());
    putIfNonZero(json, "pending_peers", region.pendingPeers().stream().map(Json::peer).toList());
    RegionFlow flow = region.flow();
    json.put("cpu_usage", flow.cpuPercent());
    json.put("written_bytes", flow.bytesWritten());
    json.put("read_bytes", flow.bytesRead());
    json.put("written_keys", flow.keysWritten());
    json.put("read_keys", flow.keysRead());
    json.put("approximate_size", flow.sizeMib());
    json.put("approximate_keys", flow.keys());
    json.put("approximate_kv_size", flow.kvSizeMib());
    json.put("approximate_columnar_kv_size", flow.columnarKvSizeMib());
    if (flow.buckets() != null) {
      json.put(
          "buckets",
          flow.buckets().getKeysList().stream()
              .map(ByteString::toByteArray)
              .map(Bytes::hex)
              .toList());
    }
    if (region.replicationStatus().getStateId() != 0) {
      Map<String, Object> status = new LinkedHashMap<>();
      status.put("state", region.replicationStatus().getState().name());
      status.put("state_id", region.replicationStatus().getStateId());
      json.put("replication_status", status);
    }
    return json;
  }

  private static Map<String, Object> downPeer(PeerStats stats) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("down_seconds", stats.getDownSeconds());
    json.put("peer", peer(stats.getPeer()));
    return json;
  }

  /**
   * Streams a response whose size grows with stored data. Long lists in {@code value} should be
   * lazy views from {@link Lists#transform}.
   */
  static HttpResponse streamed(Object value) {
    return spooled(json -> json.writePOJO(value));
  }

  /** Streams a list of regions, because a region's JSON is several times its size in memory. */
  static HttpResponse regions(List<RegionInfo> regions) {
    return spooled(json -> {
      json.writeStartObject().writeNumberProperty("count", regions.size());
      json.writeArrayPropertyStart("regions");
      regions.forEach(region -> json.writePOJO(region(region)));
      json.writeEndArray().writeEndObject();
    });
  }

  private static HttpResponse spooled(Consumer<JsonGenerator> content) {
    return SpooledBody.of(HttpResponse.streamedJson(content));
  }

  static Map<String, Object> keyspace(KeyspaceMeta keyspace) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", keyspace.getId());
    json.put("name", keyspace.getName());
    json.put("state", keyspace.getState().name());
    json.put("created_at", keyspace.getCreatedAt());
    json.put("state_changed_at", keyspace.getStateChangedAt());
    json.put("config", new LinkedHashMap<>(keyspace.getConfigMap()));
    return json;
  }
}
