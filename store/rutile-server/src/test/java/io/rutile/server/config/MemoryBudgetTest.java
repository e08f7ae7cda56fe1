package io.rutile.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.memory.MemoryBudget;
import io.rutile.base.memory.MemoryBudget.Share;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryBudgetTest {
  private static final long GIB = 1L << 30;

  /** The memory size is either the machine's or a cgroup limit. */
  @ParameterizedTest
  @CsvSource({"1, 21", "2, 31", "4, 35", "8, 38", "16, 42", "64, 44"})
  void theBudgetFitsInMemory(long gib, int cachePercent) {
    TikvConfig config = TikvConfig.load(null, Map.of(), machine(gib * GIB));
    MemoryBudget plan = config.memory(machine(gib * GIB));
    assertThat(plan.fits()).as("%s", plan).isTrue();
    assertThat(plan.memoryBytes() - plan.totalBytes())
        .as("left to the system: %s", plan)
        .isGreaterThanOrEqualTo(gib * GIB / 20);
    assertThat(config.rocks().blockCacheBytes()).isEqualTo(plan.blockCacheBytes());
    assertThat(plan.blockCacheBytes() * 100 / plan.memoryBytes()).isEqualTo(cachePercent);
  }

  /** The smallest heap here is that of a 2 GB store, the Helm chart's PD, or a playground. */
  @ParameterizedTest
  @ValueSource(longs = {512, 640, 1024, 2048, 4096, 16_384, 262_144})
  void allSharesFitIntoTheHeapAtTheirPeaks(long heapMib) {
    long heap = heapMib << 20;
    long store = 0;
    long pd = Share.REQUESTS.bytes(heap); // PD's requests never exceed their share
    for (Share share : Share.values()) {
      if (share.name().startsWith("PD_")) {
        pd += share.peakBytes(heap);
      } else {
        store += share.peakBytes(heap);
      }
    }
    assertThat(store).isLessThanOrEqualTo(heap - heap / 11);
    assertThat(pd).isLessThanOrEqualTo(heap - heap / 11);
  }

  @ParameterizedTest
  @CsvSource({"2, 2, 2, 24, 32, 16", "8, 32, 7, 384, 512, 256", "32, 128, 9, 1024, 1024, 256"})
  void cachesAndBackgroundJobsGrowWithTheMachine(
      int cores, long gib, int jobs, long entryCacheMib, long rowCacheMib, long logBackupMib) {
    long heap = gib * GIB / 4;
    TikvConfig config = TikvConfig.load(null, Map.of(), new Machine(cores, gib * GIB, heap));
    assertThat(config.rocks().maxBackgroundJobs()).isEqualTo(jobs);
    assertThat(Share.RAFT_ENTRY_CACHE.bytes(heap)).isEqualTo(entryCacheMib << 20);
    assertThat(MemoryBudget.rowCacheBytes(heap)).isEqualTo(rowCacheMib << 20);
    assertThat(config.logBackup().maxBytes()).isEqualTo(logBackupMib << 20);
  }

  @Test
  void quotasDefaultToTheirSharesUnlessTheyAreSet() {
    TikvConfig config =
        TikvConfig.load(null, Map.of("cdc.sink-memory-quota", "100MB"), machine(2 * GIB));
    assertThat(config.grpc().memoryQuotaBytes()).isEqualTo(128 << 20);
    assertThat(config.writes().memoryQuota()).isEqualTo(32 << 20);
    assertThat(config.locks().storeLimitBytes()).isEqualTo(8 << 20);
    assertThat(config.resolvedTs().memoryQuotaBytes()).isEqualTo(16 << 20);
    assertThat(config.logBackup().maxBytes()).isEqualTo(16 << 20);
    assertThat(config.feeds().memoryBytes()).isEqualTo(100 << 20);
  }

  @Test
  void aLargeMachineNeedsNoGlobalMemtableLimit() {
    assertThat(writeBufferLimit(64 * GIB)).isZero();
    assertThat(writeBufferLimit(2 * GIB)).isEqualTo(GIB / 4);
  }

  @Test
  void explicitSettingsWinAndTheBlockCacheAdapts() {
    Machine small = machine(2 * GIB);
    MemoryBudget planned = plan(Map.of(), small);
    MemoryBudget smallMemtables = plan(Map.of("rocksdb.write-buffer-limit", "64MB"), small);
    assertThat(smallMemtables.memtableBytes()).isEqualTo(64 << 20);
    assertThat(smallMemtables.blockCacheBytes())
        .isEqualTo(planned.blockCacheBytes() + planned.memtableBytes() - (64 << 20));
    MemoryBudget explicitCache = plan(Map.of("storage.block-cache.capacity", "1GB"), small);
    assertThat(explicitCache.blockCacheBytes()).isEqualTo(GIB);
    assertThat(explicitCache.fits()).isFalse();
    MemoryBudget largeHeap = plan(Map.of(), new Machine(2, 4 * GIB, 3 * GIB));
    assertThat(largeHeap.fits()).as("%s", largeHeap).isTrue();
    assertThat(plan(Map.of("rocksdb.write-buffer-limit", "0KB"), small).memtableBytes())
        .as("no limit: the sum of the per-CF limits")
        .isGreaterThan(GIB);
  }

  @Test
  void thePlanIsReadable() {
    assertThat(plan(Map.of(), machine(2 * GIB)))
        .hasToString(
            "up to 1920 of 2048 MiB of memory: heap 512, network buffers 256, memtables 256,"
                + " block cache 640, JVM overhead 256");
  }

  private static MemoryBudget plan(Map<String, String> items, Machine machine) {
    return TikvConfig.load(null, items, machine).memory(machine);
  }

  private static long writeBufferLimit(long memory) {
    return TikvConfig.load(null, Map.of(), machine(memory)).rocks().dbWriteBufferBytes();
  }

  /** A machine with the launcher's default heap. */
  private static Machine machine(long memory) {
    return new Machine(2, memory, memory / 4);
  }

  @Test
  void aHeapThatIsTooLargeForTheLimitDoesNotFit() {
    Machine machine = machine(32 * GIB);
    TikvConfig config = TikvConfig.load(null, Map.of("memory-usage-limit", "4GB"), machine);
    assertThat(config.memory(machine).fits()).isFalse();
  }
}
