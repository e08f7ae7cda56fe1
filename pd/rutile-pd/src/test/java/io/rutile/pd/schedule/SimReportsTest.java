package io.rutile.pd.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.rutile.engine.api.Cf;
import io.rutile.pd.config.PdConfig;
import io.rutile.proto.eraftpb.ConfChangeType;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.pdpb.ChangePeerV2;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.proto.pdpb.RegionHeartbeatResponse;
import io.rutile.proto.pdpb.TransferLeader;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.store.disk.DiskSpace.Usage;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs real stores and {@link PdSim}'s simulated stores through the same commands and faults, and
 * compares every field of their heartbeats. Quantities only have to agree on whether they are zero,
 * one or more.
 */
@Tag("night")
class SimReportsTest {
  private static final long SECOND = 1_000_000_000L;
  private static final byte[] KEY = {'k', 'e', 'y'};
  private static final Set<String> EXACT_FIELDS =
      Set.of(
          "region", "leader", "peer", "pending_peers", "op_latencies", "store_id", "region_count");

  private final PdSim sim =
      new PdSim(PdConfig.DEFAULT.with(Map.of("schedule", Map.of("halt-scheduling", true))), 1);
  private SimCluster real;
  private long regionId;
  private RegionHeartbeatRequest simulated;

  @BeforeEach
  void start(@TempDir Path directory) {
    real =
        new SimCluster(
            1,
            3,
            RaftstoreConfig.defaults()
                .with("raftstore.max-peer-down-duration", "20s")
                .with("raftstore.pd-heartbeat-tick-interval", "10s"),
            directory);

    assertThat(real.runUntil(() -> reported() != null, 60 * SECOND)).isTrue();
    regionId = reported().getRegion().getId();
    for (int i = 0; i < real.size(); i++) {
      sim.addStore(real.storeId(i));
    }

    sim.peerDownAfter = Duration.ofSeconds(20);
    sim.idleTickMillis = 10_000;
    sim.onReport = report -> simulated = report;
    sim.regions.put(regionId, reported().getRegion());
    sim.leaders.put(regionId, reported().getLeader().getStoreId());
    sim.replicas.resize(regionId, 0);
  }

  @AfterEach
  void stop() {
    real.close();
  }

  @Test
  void simulatedStoresReportAsRealOnesDo() {
    assertReportsMatchAfter(25, "an empty region");
    Peer second = addLearner(1);
    Peer third = addLearner(2);
    change(ConfChangeType.AddNode, second, third);
    assertReportsMatchAfter(5, "a joint state");
    change(ConfChangeType.AddNode);
    assertReportsMatchAfter(5, "three voters");

    serveRequests();
    assertReportsMatchAfter(0, "traffic");
    sim.traffic.clear();
    assertReportsMatchAfter(25, "no more traffic");

    transferTo(second);
    assertReportsMatchAfter(1, "a new leader");
    assertReportsMatchAfter(25, "a leader that has measured the region");

    real.disk(2).setUsage(Usage.ALREADY_FULL);
    sim.freeBytes = id -> id == third.getStoreId() ? 0 : sim.capacityBytes / 2;
    transferTo(third);
    assertReportsMatchAfter(15, "a full store that refuses the leader");

    rejectWriteOn(1);
    assertReportsMatchAfter(35, "a full leader that has refused a write");
    assertThat(simulated.getLeader().getStoreId()).isEqualTo(real.storeId(0));

    real.crash(2);
    sim.dead.add(third.getStoreId());
    assertReportsMatchAfter(12, "a silent peer");
    assertReportsMatchAfter(25, "a down peer");
    assertThat(simulated.getDownPeersList()).hasSize(1);
  }

  private RegionHeartbeatRequest reported() {
    return real.pd().locate(KEY);
  }

  private Peer addLearner(int store) {
    Peer peer =
        Peer.newBuilder().setId(real.pd().allocId()).setStoreId(real.storeId(store)).build();
    change(ConfChangeType.AddLearnerNode, peer.toBuilder().setRole(PeerRole.Learner).build());
    assertThat(real.runUntil(() -> reported().getRegion().getPeersCount() > store, SECOND))
        .isTrue();
    sim.replicas.reportChanged();
    assertRegionReportsMatch("a learner that needs a snapshot");
    assertReportsMatchAfter(12, "a learner that has caught up");
    return peer;
  }

  private void change(ConfChangeType type, Peer... peers) {
    ChangePeerV2.Builder changes = ChangePeerV2.newBuilder();
    for (Peer peer : peers) {
      changes.addChangesBuilder().setChangeType(type).setPeer(peer);
    }
    sendCommand(RegionHeartbeatResponse.newBuilder().setChangePeerV2(changes));
  }

  private void transferTo(Peer peer) {
    sendCommand(
        RegionHeartbeatResponse.newBuilder()
            .setTransferLeader(TransferLeader.newBuilder().setPeer(peer).addPeers(peer)));
  }

  private void sendCommand(RegionHeartbeatResponse.Builder command) {
    // This also fills in the region, its epoch and its leader.
    real.pd().sendOperator(regionId, command);
    sim.executor.execute(command.build());
  }

  private RegionContext context() {
    return RegionContext.of(
        Context.newBuilder()
            .setRegionId(regionId)
            .setRegionEpoch(reported().getRegion().getRegionEpoch())
            .setPeer(reported().getLeader())
            .build());
  }

  private void rejectWriteOn(int store) {
    real.disk(store).setUsage(Usage.ALREADY_FULL);
    WriteBatchData batch = WriteBatchData.of(List.of(new Modify.Put(Cf.DEFAULT, KEY, KEY)));
    var write = real.store(store).propose(context(), batch).toCompletableFuture();
    real.runNanos(SECOND);
    assertThat(write).isCompletedExceptionally();

    LongUnaryOperator free = sim.freeBytes;
    sim.freeBytes = id -> id == real.storeId(store) ? 0 : free.applyAsLong(id);
    sim.traffic.put(regionId, new PdSim.Traffic(0, 0, 0, KEY.length, 1));
    sim.runSeconds(10);
    sim.traffic.clear();
  }

  private void serveRequests() {
    int bytes = 16 << 10;
    sim.replicas.resize(regionId, bytes);
    sim.traffic.put(regionId, new PdSim.Traffic(bytes, 1, 1, bytes, 1));
    RegionContext context = context();
    for (int second = 0; second < 22; second++) {
      Modify put =
          new Modify.Put(
              Cf.DEFAULT, second == 0 ? KEY : new byte[] {(byte) second}, new byte[bytes]);
      var write =
          real.store(0).propose(context, WriteBatchData.of(List.of(put))).toCompletableFuture();
      var read = real.store(0).snapshot(context, ReadGuard.LEADER).toCompletableFuture();
      real.runNanos(SECOND);
      sim.runSeconds(1);
      assertThat(write).isCompleted();
      try (RegionSnapshot snapshot = read.resultNow()) {
        snapshot.get(Cf.DEFAULT, KEY);
      }
    }
  }

  private void assertReportsMatchAfter(int seconds, String state) {
    real.runNanos(seconds * SECOND);
    sim.runSeconds(seconds);
    assertRegionReportsMatch(state);
    for (int i = 0; i < real.size(); i++) {
      long id = real.storeId(i);
      assertThat(normalize(sim.store(id).lastStats))
          .as("store %d with %s", id, state)
          .isEqualTo(normalize(real.pd().storeStats(id)));
    }
  }

  private void assertRegionReportsMatch(String state) {
    assertThat(normalize(simulated)).as(state).isEqualTo(normalize(reported()));
  }

  private static Object normalize(Object value) {
    return switch (value) {
      case Message message -> {
        Map<String, Object> fields = new TreeMap<>();
        message
            .getAllFields()
            .forEach((field, fieldValue) ->
                fields.put(
                    field.getName(),
                    EXACT_FIELDS.contains(field.getName()) ? fieldValue : normalize(fieldValue)));
        // The real stores run on simulated disks, whose reported usage ignores the data.
        fields.remove("used_size");
        yield fields;
      }
      case List<?> list -> list.stream().map(SimReportsTest::normalize).toList();
      case Number amount -> amount.longValue() > 1 ? "many" : amount;
      default -> value;
    };
  }
}
