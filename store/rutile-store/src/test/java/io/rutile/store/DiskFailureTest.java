package io.rutile.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineException.Kind;
import io.rutile.engine.api.ForwardingEngine;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.RaftLog;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.engine.memory.MemoryRaftLog;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.Applied;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionErrorException;
import io.rutile.region.RegionSnapshot;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.testing.SimDisk;
import io.rutile.store.testing.SimPd;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests stores with real threads on a disk that is full, failing, or filled by the Raft log. */
@Timeout(120)
class DiskFailureTest {
  private static final Duration TICK = Duration.ofMillis(20);
  private static final Duration LEASE = Duration.ofMillis(180);

  @TempDir Path directory;

  private final SimDisk disk = new SimDisk();
  private final Queue<String> fatalErrors = new ConcurrentLinkedQueue<>();
  private final SimPd pd = new SimPd(io.rutile.base.clock.Clock.system());

  /** The failure to inject into writes, or null. */
  private volatile @Nullable Kind injectedFailure;

  private static RaftstoreConfig config(int logWriters) {
    return RaftstoreConfig.defaults()
        .with(
            Map.of(
                "raftstore.raft-base-tick-interval",
                TICK,
                "raftstore.raft-store-max-leader-lease",
                LEASE,
                "raftstore.hibernate-regions",
                false,
                "raftstore.store-io-pool-size",
                logWriters));
  }

  private Store open(RaftstoreConfig config, KvEngine engine, RaftLog log) {
    return RealStore.open(
        directory,
        config,
        new RealStore.Data(engine, log, disk),
        pd.gateway(),
        APIVersion.V1,
        (reason, cause) -> fatalErrors.add(reason + ": " + cause.getMessage()));
  }

  private void write() {
    Kind kind = injectedFailure;
    if (kind != null) {
      throw new EngineException(kind, "injected disk failure");
    }
  }

  private KvEngine faulty(KvEngine engine) {
    return new ForwardingEngine(engine) {
      @Override
      public void write(WriteBatch batch, boolean sync) {
        DiskFailureTest.this.write();
        super.write(batch, sync);
      }
    };
  }

  private RaftLog faulty(RaftLog log) {
    return (RaftLog)
        Proxy.newProxyInstance(
            RaftLog.class.getClassLoader(),
            new Class<?>[] {RaftLog.class},
            (self, method, args) -> {
              if (method.getName().equals("write")) {
                write();
              }
              return method.invoke(log, args);
            });
  }

  /** Fills the disk, and returns the writes that were in flight. All later writes are rejected. */
  private List<CompletableFuture<Applied>> fillDisk(Store store, RegionContext context) {
    injectedFailure = Kind.NO_SPACE;
    List<CompletableFuture<Applied>> writes = new ArrayList<>();
    RealStore.await(
        "a rejected write",
        () -> {
          writes.add(RealStore.put(store, context, "caught-" + writes.size(), 1));
          return writes.stream().anyMatch(DiskFailureTest::isRejected);
        });
    CompletableFuture<Applied> last = RealStore.put(store, context, "refused", 1);
    // Once this write is rejected, all earlier rejections have arrived.
    RealStore.await("the write to complete", () -> isRejected(last));
    writes.removeIf(DiskFailureTest::isRejected);
    return writes;
  }

  private static boolean isRejected(CompletableFuture<Applied> write) {
    return write.isCompletedExceptionally()
        && write.exceptionNow() instanceof RegionErrorException e
        && e.error().hasDiskFull();
  }

  @ParameterizedTest
  @CsvSource({"log, 1", "log, 0", "engine, 1"})
  void fullDiskRejectsWritesButServesReadsAndKeepsInFlightWrites(
      String faultyComponent, int logWriters) {
    boolean inLog = faultyComponent.equals("log");
    MemoryKvEngine engine = new MemoryKvEngine();
    MemoryRaftLog log = new MemoryRaftLog();
    try (Store store =
        open(config(logWriters), inLog ? engine : faulty(engine), inLog ? faulty(log) : log)) {
      RegionContext context = RealStore.context(pd);
      RealStore.put(store, context, "before", 1).join();
      List<CompletableFuture<Applied>> inFlight = fillDisk(store, context);
      long end = System.nanoTime() + 3 * LEASE.toNanos();
      do {
        try (RegionSnapshot snapshot = RealStore.awaitSnapshot(store, context)) {
          assertThat(snapshot.get(Cf.DEFAULT, SimClient.bytes("before"))).hasSize(1);
        }
      } while (System.nanoTime() - end < 0);
      assertThat(inFlight).isNotEmpty().noneMatch(CompletableFuture::isDone);
      injectedFailure = null;
      inFlight.forEach(CompletableFuture::join);
      RealStore.await(
          "writes to succeed again",
          () -> {
            CompletableFuture<Applied> write = RealStore.put(store, context, "after", 1);
            RealStore.await("the write to complete", write::isDone);
            return !write.isCompletedExceptionally();
          });
      try (RegionSnapshot snapshot = RealStore.awaitSnapshot(store, context)) {
        assertThat(snapshot.get(Cf.DEFAULT, SimClient.bytes("caught-0"))).hasSize(1);
      }
    }
    assertThat(fatalErrors).isEmpty();
  }

  @Test
  void aStoreClosesWhileWritesWaitForDiskSpace() {
    try (Store store = open(config(1), faulty(new MemoryKvEngine()), faulty(new MemoryRaftLog()))) {
      RegionContext context = RealStore.context(pd);
      RealStore.put(store, context, "before", 1).join();
      assertThat(fillDisk(store, context)).isNotEmpty();
    }
    assertThat(fatalErrors).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"log", "engine"})
  void aBrokenDiskEndsTheProcess(String faultyComponent) {
    boolean inLog = faultyComponent.equals("log");
    MemoryKvEngine engine = new MemoryKvEngine();
    MemoryRaftLog log = new MemoryRaftLog();
    try (Store store =
        open(config(1), inLog ? engine : faulty(engine), inLog ? faulty(log) : log)) {
      RegionContext context = RealStore.context(pd);
      RealStore.put(store, context, "before", 1).join();
      injectedFailure = Kind.IO;
      RealStore.put(store, context, "lost", 1);
      RealStore.await("a fatal error", () -> !fatalErrors.isEmpty());
      assertThat(fatalErrors).hasSize(1).first().asString().contains("injected disk failure");
      assertThat(store.failure()).isPresent();
      assertThat(RealStore.put(store, context, "late", 1)).isCompletedExceptionally();
    }
  }

  /** The per-region limits are set too high to trigger log GC in this test. */
  @ParameterizedTest
  @CsvSource({"65536, 1000000000", "1000000000, 60000"})
  void regionsCompactTheirLogsWhenTheTotalIsTooLarge(long threshold, long available) {
    disk.setAvailable(available);
    RaftLogConfig tiny = new RaftLogConfig(4096, threshold, true, 0);
    RaftstoreConfig noLogGc =
        config(1)
            .with("raftstore.raft-log-gc-tick-interval", "1d")
            .with("raftstore.raft-log-gc-threshold", 1_000_000);
    try (RaftLog log = SegmentRaftLog.open(directory.resolve("raft"), tiny);
        Store store = open(noLogGc, new MemoryKvEngine(), log)) {
      RegionContext context = RealStore.context(pd);
      for (int i = 0; i < 200; i++) {
        RealStore.put(store, context, "key-" + i, 1_000).join();
      }
      RealStore.await("log compaction", () -> log.usedBytes() <= Math.min(threshold, available));
      RealStore.put(store, context, "after", 1).join();
    }
    assertThat(fatalErrors).isEmpty();
  }
}
