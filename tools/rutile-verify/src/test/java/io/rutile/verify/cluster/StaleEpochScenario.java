package io.rutile.verify.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.file.Directories;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.RegionErrorException;
import io.rutile.store.RegionStatus;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A scenario in which a client uses a region's epoch from before a split. Its keys may still be
 * found, so the single-key requests of {@link ClusterSim} detect nothing, but it could mistake half
 * of a range for the whole. It must get EpochNotMatch with the current regions for a read, for a
 * write, and for a write that is logged after a split that the leader has not yet applied.
 */
public final class StaleEpochScenario {
  private static final long SECOND = 1_000_000_000L;
  private static final int STORES = 3;
  private static final byte[] MIDDLE = "m".getBytes(StandardCharsets.UTF_8);
  private static final byte[] LAST = "z".getBytes(StandardCharsets.UTF_8);

  private final SimCluster cluster;
  private final ScriptedCluster script;

  private StaleEpochScenario(SimCluster cluster, long timeout) {
    this.script = new ScriptedCluster(cluster, timeout);
    this.cluster = cluster;
  }

  /**
   * @param timeout virtual seconds that each step may take
   * @throws ClusterViolation if a request with a stale epoch is served
   */
  public static void run(long seed, int timeout) {
    try {
      Path directory = Files.createTempDirectory("old-epochs-");
      try (SimCluster cluster =
          new SimCluster(seed, STORES, RaftstoreConfig.defaults(), directory)) {
        new StaleEpochScenario(cluster, timeout * SECOND).run();
      } catch (RuntimeException | AssertionError e) {
        throw new ClusterViolation(seed, e);
      } finally {
        Directories.delete(directory);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void run() {
    script.replicate(LAST);
    RegionHeartbeatRequest beforeSplit = cluster.pd().locate(LAST);
    int leader = cluster.indexOf(beforeSplit.getLeader().getStoreId());
    split(leader, beforeSplit.getRegion(), MIDDLE);
    script.await(() -> cluster.store(leader).regions().size() == 2);
    script.await(() -> cluster.hasLease(leader, beforeSplit.getRegion().getId()));
    assertEpochNotMatch("a read", script.read(leader, beforeSplit));
    assertEpochNotMatch("a write", script.write(leader, beforeSplit, LAST));
    writeBehindUnappliedSplit();
  }

  /** The right region's leader crashes after replicating a split, before it can commit it. */
  private void writeBehindUnappliedSplit() {
    RegionHeartbeatRequest right = cluster.pd().locate(LAST);
    long regionId = right.getRegion().getId();
    int oldLeader = cluster.indexOf(right.getLeader().getStoreId());
    for (int store = 0; store < STORES; store++) {
      if (store != oldLeader) {
        cluster.network().cut(cluster.storeId(store), cluster.storeId(oldLeader));
      }
    }
    split(oldLeader, right.getRegion(), "q".getBytes(StandardCharsets.UTF_8));
    cluster.runNanos(SECOND / 10);
    cluster.crash(oldLeader);
    script.await(() -> leaderOf(regionId) >= 0);
    int newLeader = leaderOf(regionId);
    Peer peer = cluster.store(newLeader).region(regionId).orElseThrow().peer();
    assertEpochNotMatch(
        "a write behind a split",
        script.write(newLeader, right.toBuilder().setLeader(peer).build(), LAST));
  }

  private int leaderOf(long regionId) {
    for (int store = 0; store < STORES; store++) {
      if (cluster.isUp(store)
          && cluster.store(store).region(regionId).filter(RegionStatus::isLeader).isPresent()) {
        return store;
      }
    }
    return -1;
  }

  private void split(int store, Region region, byte[] splitKey) {
    cluster.store(store).splitRegion(region.getId(), region.getRegionEpoch(), List.of(splitKey));
  }

  private void assertEpochNotMatch(String description, CompletableFuture<?> call) {
    cluster.runUntil(call::isDone, SECOND);
    assertThat(call).as(description).isCompletedExceptionally();
    Error error = ((RegionErrorException) call.exceptionNow()).error();
    assertThat(error.getEpochNotMatch().getCurrentRegionsList()).as(description).isNotEmpty();
  }
}
