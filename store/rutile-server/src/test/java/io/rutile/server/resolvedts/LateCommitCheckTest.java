package io.rutile.server.resolvedts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.cdc.CdcSettings;
import io.rutile.cdc.ChangeFeeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.raft.core.LeaderLease;
import io.rutile.region.Modify;
import io.rutile.region.observe.AppliedBatch;
import io.rutile.store.read.ReadProgress;
import io.rutile.store.region.ReadView;
import io.rutile.store.region.RegionDirectory;
import io.rutile.store.region.RegionHandle;
import io.rutile.store.region.RegionImage;
import io.rutile.store.region.SafeTs;
import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Detection of late commits on the leader of a region whose safe ts is 100. */
class LateCommitCheckTest {
  private static final Region REGION =
      Region.newBuilder()
          .setId(9)
          .setRegionEpoch(RegionEpoch.newBuilder().setVersion(1))
          .addPeers(Peer.newBuilder().setId(1).setStoreId(1))
          .build();
  private static final Write PUT = new Write(WriteType.PUT, 10, new byte[1]);

  private record Gap(KeyRange range, long commitTs) {}

  private final ManualTimers clock = new ManualTimers(0);
  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final MetricRegistry metrics = new MetricRegistry();
  private final List<Gap> gaps = new ArrayList<>();
  private final LateCommitCheck check =
      new LateCommitCheck(
          new ChangeFeeds(new CdcSettings(Duration.ofSeconds(1), 1 << 20, 1, 1, 0)));

  @BeforeEach
  void start() {
    RegionHandle handle = new RegionHandle(REGION.getId(), 1, 0);
    SafeTs safeTs = new SafeTs(handle::appliedIndex);
    safeTs.announce(0, 100, 1);
    RegionImage image = new RegionImage(REGION, REGION.getPeers(0));
    handle.publish(
        new ReadView(
            image, true, false, 1, 1, 1, true, 0, new LeaderLease(0, 1), safeTs, () -> false));
    RegionDirectory directory = new RegionDirectory();
    directory.add(handle);
    check.start(
        new LateCommitCheck.Dependencies(
            new ReadProgress(directory),
            engine,
            (range, commitTs) -> gaps.add(new Gap(range, commitTs)),
            clock,
            metrics));
  }

  private static byte[] key(String name) {
    return KeyCodec.encode(name.getBytes(UTF_8));
  }

  private static Modify.Put version(String name, long commitTs, Write write) {
    return new Modify.Put(Cf.WRITE, KeyCodec.appendTimestamp(key(name), commitTs), write.encode());
  }

  private void apply(Modify... modifies) {
    check.beforeApplied(
        List.of(new AppliedBatch(REGION, 1, 1, false, List.of(modifies), List.of())));
  }

  @Test
  void versionsAtOrBelowTheSafeTsBecomeAGapAndAreReportedForADay() {
    apply(
        version("d", 100, PUT),
        version("b", 90, new Write(WriteType.DELETE, 10, null)),
        version("z", 101, PUT));
    assertThat(gaps).containsExactly(new Gap(new KeyRange(key("b"), Bytes.next(key("d"))), 90));
    assertThat(new String(metrics.scrape(), UTF_8)).contains("rutile_late_commits_total 2");
    assertThat(check.recent())
        .contains("a commit at 90 that arrived after resolved ts 100 in region 9");
    clock.advanceNanos(Duration.ofHours(25).toNanos());
    assertThat(check.recent()).isEmpty();
  }

  @Test
  void oldRecordsOtherThanNewCommitsAreNotReported() {
    Modify.Put repeated = version("repeated", 50, PUT);
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(Cf.WRITE, KeyCodec.dataKey(repeated.key()), repeated.value());
      engine.write(batch, false);
    }
    Write restored = new Write(WriteType.PUT, 10, null, false, null, PUT.lastChange(), 1L << 16);
    apply(
        repeated,
        version("rollback", 50, Write.rollback(50, true)),
        version("overlapped", 50, PUT.withOverlappedRollback(0L)),
        version("lock", 50, new Write(WriteType.LOCK, 10, null)),
        version("restored", 50, restored),
        new Modify.Put(Cf.DEFAULT, KeyCodec.appendTimestamp(key("long value"), 50), PUT.encode()),
        new Modify.Put(Cf.WRITE, KeyCodec.appendTimestamp("raw".getBytes(UTF_8), 50), PUT.encode()),
        new Modify.Put(Cf.WRITE, "raw".getBytes(UTF_8), PUT.encode()),
        new Modify.Delete(Cf.WRITE, repeated.key()));
    assertThat(gaps).isEmpty();
    assertThat(check.recent()).isEmpty();
  }

  @Test
  void schemaRecordIsReportedIfCommittedLateButNotIfRestoredByBr() {
    Modify.Put autoId = version("mDB:2/TID:104", 50, PUT);
    apply(autoId, new Modify.Delete(Cf.LOCK, key("other")));
    assertThat(gaps).isEmpty();

    apply(autoId, new Modify.Delete(Cf.LOCK, key("mDB:2/TID:104")));
    assertThat(gaps).hasSize(1);
    check.beforeApplied(List.of(new AppliedBatch(REGION, 1, 1, true, List.of(autoId), List.of())));
    assertThat(gaps).hasSize(2);
  }
}
