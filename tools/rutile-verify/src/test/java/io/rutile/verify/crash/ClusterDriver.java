package io.rutile.verify.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.protobuf.ByteString;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.importsstpb.Range;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.ChangePeer;
import io.rutile.proto.pdpb.Merge;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.region.Modify;
import io.rutile.region.RegionContext;
import io.rutile.region.WriteBatchData;
import io.rutile.store.Store;
import io.rutile.store.region.DataKeys;
import io.rutile.store.testing.SimCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.zip.CRC32;

/**
 * Drives the cluster, acting as both PD and a client. Each method returns once its request has
 * taken effect, despite any crash. Every admin request is surrounded by writes, so that some are in
 * flight at the crash.
 */
final class ClusterDriver {
  private final CrashRun run;
  private final SimCluster cluster;
  private final Map<String, Optional<String>> acknowledged = new TreeMap<>();
  private final Set<String> ingested = new HashSet<>();
  private int sequence;

  ClusterDriver(CrashRun run) {
    this.run = run;
    this.cluster = run.cluster();
  }

  /** The acknowledged value of each key; empty for a deleted key. */
  Map<String, Optional<String>> acknowledged() {
    return acknowledged;
  }

  void put(String key, String value) {
    call(
        "a put of " + key,
        key,
        (store, context) -> store.propose(context, batch(key, Optional.of(value))));
    acknowledged.put(key, Optional.of(value));
  }

  void delete(String key) {
    call(
        "a delete of " + key,
        key,
        (store, context) -> store.propose(context, batch(key, Optional.empty())));
    acknowledged.put(key, Optional.empty());
  }

  /** Keys that were ingested. An import cannot write them to the lock CF. */
  Set<String> ingested() {
    return ingested;
  }

  /**
   * Uploads SSTs to the leader, whose importer sends them to the other replicas and proposes the
   * ingest.
   */
  void ingest(String key, String value) {
    ingested.add(key);
    byte[] sst = sst(key, value);
    CRC32 crc = new CRC32();
    crc.update(sst);
    call(
        "an ingest of " + key,
        key,
        (store, context) -> {
          Machine leader = run.machine(cluster.indexOf(store.storeId()));
          ByteString bound = ByteString.copyFromUtf8(key);
          SSTMeta.Builder file =
              SSTMeta.newBuilder()
                  .setUuid(ByteString.copyFromUtf8("%016d".formatted(sequence++)))
                  .setCrc32((int) crc.getValue())
                  .setRegionId(context.regionId())
                  .setRegionEpoch(context.proto().getRegionEpoch())
                  .setRange(Range.newBuilder().setStart(bound).setEnd(bound));
          List<SSTMeta> files =
              List.of(file.setCfName("default").build(), file.setCfName("write").build());
          files.forEach(meta -> leader.upload(meta, sst));
          return leader
              .importer()
              .ingest(context.proto(), files)
              .thenCompose(error ->
                  error == null
                      ? completedFuture(null)
                      : failedFuture(new IOException(error.getMessage())));
        });
    acknowledged.put(key, Optional.of(value));
  }

  private static byte[] sst(String key, String value) {
    Path file = new SimFiles((_, _, write) -> write.run()).root().resolve("sst");
    try (KvEngine engine = new MemoryKvEngine();
        SstWriter writer = engine.newSstWriter(Cf.DEFAULT, file)) {
      writer.put(DataKeys.of(bytes(key)), bytes(value));
      writer.finish();
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Prepares a flashback, or finishes it if {@code startTs} is 0. */
  void setFlashback(String key, long startTs) {
    call("a flashback command", key, (store, context) -> store.setFlashback(context, startTs));
  }

  void split(String key) {
    ByteString start = ByteString.copyFromUtf8(key);
    retryAdminRequest(
        "a region starts at " + key,
        () ->
            locate(key)
                .filter(location -> location.getRegion().getStartKey().equals(start))
                .isPresent(),
        key,
        location ->
            leader(location)
                .splitRegion(
                    location.getRegion().getId(),
                    location.getRegion().getRegionEpoch(),
                    List.of(bytes(key))));
    run.retryUntil("PD knows both sides", () -> locate("").isPresent(), () -> {});
  }

  void merge(String source, String target) {
    retryAdminRequest(
        source + " and " + target + " are in one region",
        () -> region(source).isPresent() && region(source).equals(region(target)),
        source,
        location ->
            region(target)
                .ifPresent(targetRegion ->
                    send(
                        location,
                        RegionHeartbeatResponse.newBuilder()
                            .setMerge(Merge.newBuilder().setTarget(targetRegion)))));
  }

  /** Adds a learner, and promotes it when it has caught up. */
  void addReplica(String key, int store) {
    Peer learner =
        Peer.newBuilder()
            .setId(cluster.pd().allocId())
            .setStoreId(cluster.storeId(store))
            .setRole(PeerRole.Learner)
            .build();
    retryAdminRequest(
        "store " + store + " has a peer",
        () -> peer(key, store).isPresent(),
        key,
        location -> changePeer(location, ConfChangeType.AddLearnerNode, learner));
    run.retryUntil(
        "the learner has caught up",
        () -> locate(key).filter(location -> location.getPendingPeersCount() == 0).isPresent(),
        () -> {});
    retryAdminRequest(
        "store " + store + " has a voter",
        () -> peer(key, store).filter(peer -> peer.getRole() == PeerRole.Voter).isPresent(),
        key,
        location -> changePeer(location, ConfChangeType.AddNode, learner));
  }

  void removeReplica(String key, int store) {
    Peer removed = peer(key, store).orElseThrow();
    Peer successor = peer(key, (store + 1) % cluster.size()).orElseThrow();
    retryAdminRequest(
        "store " + store + " has no peer",
        () -> peer(key, store).isEmpty(),
        key,
        location -> {
          if (location.getLeader().getId() == removed.getId()) {
            send(
                location,
                RegionHeartbeatResponse.newBuilder()
                    .setTransferLeader(TransferLeader.newBuilder().setPeer(successor)));
          } else {
            changePeer(location, ConfChangeType.RemoveNode, removed);
          }
        });
  }

  Optional<Region> region(String key) {
    return locate(key).map(RegionHeartbeatRequest::getRegion);
  }

  private Optional<Peer> peer(String key, int store) {
    return region(key).stream()
        .flatMap(region -> region.getPeersList().stream())
        .filter(peer -> peer.getStoreId() == cluster.storeId(store))
        .findFirst();
  }

  private void retryAdminRequest(
      String goal, BooleanSupplier reached, String key, Consumer<RegionHeartbeatRequest> request) {
    run.retryUntil(
        goal,
        reached,
        () -> {
          putInBackground("b" + sequence++);
          locate(key).ifPresent(request);
          putInBackground("y" + sequence++);
        });
  }

  private void putInBackground(String key) {
    Optional<String> value = Optional.of(key);
    locate(key)
        .ifPresent(location ->
            leader(location)
                .propose(context(location), batch(key, value))
                .thenRun(() -> acknowledged.put(key, value)));
  }

  /** Sends a request to the key's leader until it is acknowledged. */
  private void call(
      String description,
      String key,
      BiFunction<Store, RegionContext, CompletionStage<?>> request) {
    AtomicBoolean done = new AtomicBoolean();
    run.retryUntil("PD knows the region of " + key, () -> locate(key).isPresent(), () -> {});
    run.retryUntil(
        description + " is acknowledged",
        done::get,
        () ->
            locate(key)
                .ifPresent(location ->
                    request
                        .apply(leader(location), context(location))
                        .thenRun(() -> done.set(true))));
  }

  private static WriteBatchData batch(String key, Optional<String> value) {
    List<Modify> modifies = new ArrayList<>();
    for (Cf cf : Cf.data()) {
      modifies.add(
          value.isPresent()
              ? new Modify.Put(cf, bytes(key), bytes(value.get()))
              : new Modify.Delete(cf, bytes(key)));
    }
    return WriteBatchData.of(modifies);
  }

  private void changePeer(RegionHeartbeatRequest location, ConfChangeType type, Peer peer) {
    send(
        location,
        RegionHeartbeatResponse.newBuilder()
            .setChangePeer(ChangePeer.newBuilder().setChangeType(type).setPeer(peer)));
  }

  private void send(RegionHeartbeatRequest location, RegionHeartbeatResponse.Builder command) {
    cluster.pd().sendOperator(location.getRegion().getId(), command);
  }

  private Optional<RegionHeartbeatRequest> locate(String key) {
    return Optional.ofNullable(cluster.pd().locate(bytes(key)));
  }

  private Store leader(RegionHeartbeatRequest location) {
    return cluster.store(cluster.indexOf(location.getLeader().getStoreId()));
  }

  private static RegionContext context(RegionHeartbeatRequest location) {
    return RegionContext.of(
        Context.newBuilder()
            .setRegionId(location.getRegion().getId())
            .setRegionEpoch(location.getRegion().getRegionEpoch())
            .setPeer(location.getLeader())
            .build());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
