package io.rutile.txn.raw;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.engine.api.Cf;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.gc.GcJob;
import io.rutile.txn.gc.GcWorker;
import io.rutile.txn.gc.SafePoints;
import io.rutile.txn.gc.VersionFilter;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.testing.QueuePool;
import io.rutile.txn.testing.SingleEngineKv;
import io.rutile.txn.testing.TestStorage;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the removal of expired API V2 keys in a cluster without a safe point. */
class RawExpiryTest {
  private static final Context CONTEXT =
      Context.newBuilder().setRegionId(SingleEngineKv.REGION_ID).build();
  private static final int FOREVER = 0;

  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final SingleEngineKv raftKv = new SingleEngineKv(engine);
  private final GcFixture gc = new GcFixture(engine);
  private final GcWorker worker = gc.newWorker(new VersionFilter(), new QueuePool());
  private long gcBarrierTs = TimeStamp.MAX;
  private long minInFlightTs = Long.MAX_VALUE;
  private long lastTs = GcFixture.T0;

  @BeforeEach
  void start() {
    RawExpiry.Limits limits =
        new RawExpiry.Limits(
            () -> completedFuture(SafePoints.ofCluster(gcBarrierTs)),
            () ->
                completedFuture(
                    Math.min(minInFlightTs, TimeStamp.compose(gc.timers.wallMillis(), 0))),
            () -> Duration.ofHours(12));
    worker.start(GcJob.NONE);
    worker.addJob(new RawExpiry(worker.runtime(), raftKv, this::leaderRegions, limits));
  }

  @AfterEach
  void close() {
    worker.close();
    engine.close();
  }

  @Test
  void keysAreRemovedSoonAfterExpiryWithoutFurtherWrites() {
    put("soon", 5);
    put("later", 1000);
    put("never", FOREVER);

    assertThat(versionsAfterMinutes(5)).isEqualTo(2);
    assertThat(versionsAfterMinutes(15)).isEqualTo(1);
  }

  @Test
  void expiredVersionIsKeptWhileItHidesALiveOne() {
    put("k", 1000);
    put("k", 5);

    assertThat(versionsAfterMinutes(5)).isEqualTo(2);
    assertThat(versionsAfterMinutes(15)).isZero();
  }

  @Test
  void gcBarrierProtectsNewerVersions() {
    gcBarrierTs = put("before", 5);
    put("after", 5);
    assertThat(versionsAfterMinutes(5)).isEqualTo(1);

    gcBarrierTs = TimeStamp.MAX;
    assertThat(versionsAfterMinutes(2)).isZero();
  }

  @Test
  void aVersionStaysWhileAnOlderOneMayStillBeWritten() {
    minInFlightTs = put("k", 5) - 1;
    assertThat(versionsAfterMinutes(5)).isEqualTo(1);

    minInFlightTs = Long.MAX_VALUE;
    assertThat(versionsAfterMinutes(2)).isZero();
  }

  /** The alert for a stuck safe point uses this counter. */
  @Test
  void aPassDoesNotCountAsGarbageCollection() {
    put("k", 5);

    assertThat(versionsAfterMinutes(5)).isZero();
    assertThat(worker.runtime().metrics().tasks.get()).isZero();
  }

  private long put(String key, int ttlSeconds) {
    long expiry = ttlSeconds == FOREVER ? 0 : gc.timers.wallMillis() / 1000 + ttlSeconds;
    byte[] userKey = ("r\0\0\0" + key).getBytes(StandardCharsets.UTF_8);
    var put = RawFormatV2.INSTANCE.put(Cf.DEFAULT, userKey, new byte[10], expiry, ++lastTs);
    TestStorage.await(raftKv.propose(RegionContext.of(CONTEXT), WriteBatchData.of(List.of(put))));
    return lastTs;
  }

  private long versionsAfterMinutes(int minutes) {
    for (int poll = 0; poll < 6 * minutes; poll++) {
      gc.advanceOnePoll();
    }
    return gc.count(Cf.DEFAULT);
  }

  private List<RawCollector.LeaderRegion> leaderRegions() {
    try (RegionSnapshot snapshot =
        TestStorage.await(raftKv.snapshot(RegionContext.of(CONTEXT), ReadGuard.LEADER))) {
      return List.of(
          new RawCollector.LeaderRegion(CONTEXT, Bytes.EMPTY, Bytes.EMPTY, snapshot.dataVersion()));
    }
  }
}
