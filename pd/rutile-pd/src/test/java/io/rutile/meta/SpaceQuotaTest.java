package io.rutile.meta;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rutile.base.clock.Clock;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.pd.meta.MetaPaths;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.RequestOp;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.mvccpb.Event;
import io.rutile.proto.pdmetapb.MemberRecord;
import io.rutile.rpc.access.AccessPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpaceQuotaTest {
  private static final long HEAP_LIMIT = 64 << 10;
  private static final String QUOTA_ERROR = "database space exceeded";

  private RaftMetaStore store;
  private SpaceQuota quota;

  @BeforeEach
  void open(@TempDir Path directory) {
    store =
        new RaftMetaStore(
            new MetaStoreOptions(
                1,
                directory,
                new MemoryRaftLog(),
                PeerTransport.NONE,
                Clock.system(),
                10,
                10,
                10_000,
                new SplittableRandom(1),
                nanos -> {},
                Throwable::printStackTrace),
            Bootstrap.of(List.of(MemberRecord.newBuilder().setId(1).build())));
    quota = new SpaceQuota(store, 0, HEAP_LIMIT);
    await().pollInterval(Duration.ofMillis(5)).until(() -> store.leadership().serving());
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Seeds(3)
  void onlyGrowthIsRejectedAndTheHeapStaysBounded(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Map<String, Integer> sizes = new HashMap<>();
    for (int i = 0; i < 600; i++) {
      String key = (random.nextInt(8) == 0 ? "/tidb/" : "/app/") + random.nextInt(100);
      int size = random.nextInt(2_000);
      if (random.nextInt(6) == 0) {
        write(MetaKv.deleteOp(key));
        sizes.remove(key);
        continue;
      }
      try {
        write(put(key, size));
        sizes.put(key, size);
      } catch (MetaStoreException e) {
        assertThat(e).hasMessageContaining(QUOTA_ERROR);
        assertThat(size).isGreaterThan(sizes.getOrDefault(key, -1));
        assertThat(store.footprint().liveBytes()).isGreaterThan(HEAP_LIMIT - 2_500);
      }
      assertThat(store.footprint().totalBytes()).isLessThan(HEAP_LIMIT * 17 / 16 + 5_000);
    }
    assertThat(store.footprint().dataBytes())
        .isEqualTo(
            sizes.entrySet().stream().mapToLong(e -> e.getKey().length() + e.getValue()).sum());
    assertThat(store.pending().totalBytes()).isZero();
  }

  @Test
  void olderHalfOfHistoryIsCompactedAtTheHeapLimit() {
    while (store.footprint().totalBytes() <= HEAP_LIMIT) {
      write(put("/app/status", 1_000));
      assertThat(store.compactRevision()).isZero();
    }
    write(put("/app/status", 1_000));
    assertThat(store.footprint().totalBytes()).isBetween(HEAP_LIMIT * 4 / 10, HEAP_LIMIT * 6 / 10);
  }

  /** An earlier release, or a run with a larger heap, may have left more data than fits now. */
  @Test
  void aClusterThatStartsOverTheLimitKeepsRunning() {
    for (int i = 0; i < 40; i++) {
      MetaKv.await(store.txn(txn(put("/app/" + i, 4_000)), 0));
    }
    assertThat(quota.usedBytes()).isGreaterThan(quota.limitBytes());
    assertThatThrownBy(() -> write(put("/app/new", 1))).hasMessageContaining(QUOTA_ERROR);

    write(put("/app/0", 4_000));
    write(put("/tidb/ddl/global_schema_version", 2));
    write(put("/tidb/ddl/global_schema_version", 3));
    // Every ingest and range deletion first writes a gap record.
    write(put(GapRecord.HISTORY_PREFIX + 1, 200));
    MetaKv.await(quota.grantLease(LeaseGrantRequest.newBuilder().setID(7).setTTL(600).build()));
    RequestOp.Builder election = put("/app/leader", 10).toBuilder();
    election.getRequestPutBuilder().setLease(7);
    write(election.build());

    assertThatThrownBy(() -> write(put("/tidb/large", 2_000))).hasMessageContaining(QUOTA_ERROR);
  }

  @Test
  void anExplicitQuotaCountsOnlyKeysAndValues() {
    quota = new SpaceQuota(store, 1_000, HEAP_LIMIT);
    for (int i = 0; i < 10; i++) {
      write(put("/app/" + i, 94));
    }
    assertThat(quota.usedBytes()).isEqualTo(quota.limitBytes());
    assertThatThrownBy(() -> write(put("/app/0", 95))).hasMessageContaining(QUOTA_ERROR);
  }

  @Test
  void aRequestCountsByTheHeapThatItsKeysWillTake() {
    TxnRequest.Builder largeTxn = TxnRequest.newBuilder();
    for (int i = 0; i < 200; i++) {
      largeTxn.addFailure(put("k" + i, 0));
    }
    assertThatThrownBy(() -> write(RequestOp.newBuilder().setRequestTxn(largeTxn).build()))
        .hasMessageContaining(QUOTA_ERROR);
  }

  @Test
  void bookkeepingCompactsHistoryAndIsNeverRejected() {
    MetaKv meta = new MetaKv(store, quota);
    for (int i = 0; i < 40; i++) {
      meta.exempt().put("/pd/1/timestamp", new byte[4_000]);
    }
    assertThat(store.footprint().totalBytes()).isLessThan(HEAP_LIMIT + 5_000);

    meta.exempt().put("/pd/1/large", new byte[(int) HEAP_LIMIT]);
    meta.exemptUpTo(100).put("/pd/1/small", "1");
    assertThatThrownBy(() -> meta.exemptUpTo(100).put("/pd/1/small", new byte[100]))
        .hasMessageContaining(QUOTA_ERROR);
    assertThatThrownBy(() -> meta.put("/app/a", "1")).hasMessageContaining(QUOTA_ERROR);
  }

  @Test
  void concurrentWritersDoNotOvershoot() {
    MetaKv meta = new MetaKv(store, quota);
    List<Future<?>> puts = new ArrayList<>();
    Phaser start = new Phaser(16);
    try (var writers = Executors.newFixedThreadPool(16)) {
      for (int i = 0; i < 16; i++) {
        String key = "/app/" + i;
        puts.add(
            writers.submit(() -> {
              start.arriveAndAwaitAdvance();
              meta.put(key, new byte[40_000]);
            }));
      }
    }
    assertThat(puts).filteredOn(put -> put.state() == Future.State.SUCCESS).hasSize(1);
  }

  @Test
  void parsedCopiesCountUntilTheirKeyIsDeleted() {
    MetaPaths paths = new MetaPaths(Long.MIN_VALUE);
    for (String key :
        List.of(
            paths.regionLabelPrefix() + "a",
            paths.rule("g", "a"),
            paths.ruleGroup("g"),
            paths.schedulerPrefix() + "a",
            paths.config(),
            paths.temporaryConfig(),
            paths.store(1),
            AccessPolicy.KEY)) {
      write(put(key, 5_000));
      assertThat(quota.usedBytes()).as(key).isGreaterThan(40_000);
      assertThatThrownBy(() -> write(put(key, 10_000))).hasMessageContaining(QUOTA_ERROR);
      write(MetaKv.deleteOp(key));
      assertThat(quota.usedBytes()).isZero();
    }
  }

  /** Blocks watch delivery until the returned future is completed. */
  private CompletableFuture<Void> stallDelivery() {
    CompletableFuture<Void> released = new CompletableFuture<>();
    store.watch(
        WatchSpec.prefix(MetaKv.key("/app/"), 0),
        new WatchListener() {
          @Override
          public boolean onEvents(long revision, List<Event> events) {
            released.orTimeout(1, TimeUnit.MINUTES).join();
            return true;
          }

          @Override
          public void onCompacted(long compactRevision) {}
        });
    return released;
  }

  @Test
  void writesShareOneDeadlineForStalledWatchDelivery() {
    CompletableFuture<Void> released = stallDelivery();
    try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 10; i++) {
        MetaKv.await(quota.exemptTxn(txn(put("/app/a", 20_000)), 0));
      }
      List<Future<?>> writes = new ArrayList<>();
      for (int i = 0; i < 60; i++) {
        writes.add(clients.submit(() -> write(put("/app/b", 1))));
      }
      // If each write waited one second in turn, the writes would take twice as long as this
      // timeout.
      await().atMost(Duration.ofSeconds(30)).until(() -> writes.stream().allMatch(Future::isDone));
      assertThat(writes).allMatch(write -> write.state() == Future.State.SUCCESS);
      assertThat(store.footprint().totalBytes()).isLessThan(HEAP_LIMIT + 10_000);
    } finally {
      released.complete(null);
    }
  }

  @Test
  void earlyCompactionWaitsForWatchDeliveryAndBookkeepingDoesNot() {
    CompletableFuture<Void> released = stallDelivery();
    try {
      for (int i = 0; i < 10; i++) {
        MetaKv.await(quota.exemptTxn(txn(put("/app/a", 20_000)), 0));
      }
      assertThat(store.compactRevision()).isLessThan(2);
    } finally {
      released.complete(null);
    }
    write(put("/app/a", 1));
    assertThat(store.footprint().totalBytes()).isLessThan(HEAP_LIMIT + 5_000);
  }

  private void write(RequestOp operation) {
    MetaKv.await(quota.txn(txn(operation), 0));
  }

  private static RequestOp put(String key, int valueBytes) {
    return MetaKv.putOp(key, new byte[valueBytes]);
  }

  private static TxnRequest txn(RequestOp operation) {
    return TxnRequest.newBuilder().addSuccess(operation).build();
  }
}
