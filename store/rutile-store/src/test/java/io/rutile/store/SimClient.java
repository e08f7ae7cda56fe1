package io.rutile.store;

import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.pdpb.RegionHeartbeatRequest;
import io.rutile.region.Applied;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.store.testing.SimCluster;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A client of a simulated cluster. It locates leaders through PD, and retries. */
final class SimClient {
  static final long SECOND = 1_000_000_000L;
  private final SimCluster cluster;

  SimClient(SimCluster cluster) {
    this.cluster = cluster;
  }

  static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  static RegionContext context(RegionHeartbeatRequest location) {
    return RegionContext.of(
        Context.newBuilder()
            .setRegionId(location.getRegion().getId())
            .setRegionEpoch(location.getRegion().getRegionEpoch())
            .setPeer(location.getLeader())
            .build());
  }

  CompletableFuture<Applied> tryPut(String key, String value) {
    RegionHeartbeatRequest location = cluster.pd().locate(bytes(key));
    if (location == null) {
      return CompletableFuture.failedFuture(new IllegalStateException("no region"));
    }
    int store = cluster.indexOf(location.getLeader().getStoreId());
    if (!cluster.isUp(store)) {
      return CompletableFuture.failedFuture(new IllegalStateException("store down"));
    }
    return cluster
        .store(store)
        .propose(
            context(location),
            WriteBatchData.of(List.of(new Modify.Put(Cf.DEFAULT, bytes(key), bytes(value)))))
        .toCompletableFuture();
  }

  /** Puts the key, retrying until the write is acknowledged. */
  void put(String key, String value) {
    long end = cluster.clock().monotonicNanos() + 120 * SECOND;
    while (cluster.clock().monotonicNanos() < end) {
      CompletableFuture<Applied> done = tryPut(key, value);
      cluster.runUntil(done::isDone, 30 * SECOND);
      if (done.isDone() && !done.isCompletedExceptionally()) {
        return;
      }
      cluster.runNanos(SECOND / 2);
    }
    throw new AssertionError("put of " + key + " was not acknowledged");
  }

  /** Reads linearizably, with retries. */
  String get(String key) {
    long end = cluster.clock().monotonicNanos() + 120 * SECOND;
    while (cluster.clock().monotonicNanos() < end) {
      RegionHeartbeatRequest location = cluster.pd().locate(bytes(key));
      if (location != null) {
        int store = cluster.indexOf(location.getLeader().getStoreId());
        if (cluster.isUp(store)) {
          CompletableFuture<RegionSnapshot> done =
              cluster
                  .store(store)
                  .snapshot(context(location), ReadGuard.LEADER)
                  .toCompletableFuture();
          cluster.runUntil(done::isDone, 30 * SECOND);
          if (done.isDone() && !done.isCompletedExceptionally()) {
            try (RegionSnapshot snapshot = done.join()) {
              byte[] value = snapshot.get(Cf.DEFAULT, bytes(key));
              return value == null ? "" : new String(value, StandardCharsets.UTF_8);
            }
          }
        }
      }
      cluster.runNanos(SECOND / 2);
    }
    throw new AssertionError("get of " + key + " timed out");
  }
}
