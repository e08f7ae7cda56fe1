package io.rutile.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemoryPlanTest {
  private static final long GIB = 1L << 30;

  /** Whether that is a machine or the limit of a control group makes no difference. */
  @ParameterizedTest
  @CsvSource({"1, 21", "2, 31", "4, 35", "8, 38", "16, 39", "64, 44"})
  void allPartsStayBelowTheMemory(long gib, int cachePercent) {
    TikvConfig config = TikvConfig.load(null, Map.of(), machine(gib * GIB));
    MemoryPlan plan = config.memory(machine(gib * GIB));
    assertThat(plan.fits()).as("%s", plan).isTrue();
    assertThat(plan.memoryBytes() - plan.totalBytes())
        .as("left to the system: %s", plan)
        .isGreaterThanOrEqualTo(gib * GIB / 20);
    assertThat(config.rocks().blockCacheBytes()).isEqualTo(plan.blockCacheBytes());
    assertThat(plan.blockCacheBytes() * 100 / plan.memoryBytes()).isEqualTo(cachePercent);
  }

  @Test
  void aLargeMachineNeedsNoCommonLimitOfMemtables() {
    assertThat(writeBufferLimit(64 * GIB)).isZero();
    assertThat(writeBufferLimit(2 * GIB)).isEqualTo(GIB / 4);
  }

  @Test
  void whatIsSetStandsAndTheCacheMakesRoom() {
    Machine small = machine(2 * GIB);
    MemoryPlan planned = plan(Map.of(), small);
    MemoryPlan fewerWrites = plan(Map.of("rocksdb.write-buffer-limit", "64MB"), small);
    assertThat(fewerWrites.memtableBytes()).isEqualTo(64 << 20);
    assertThat(fewerWrites.blockCacheBytes())
        .isEqualTo(planned.blockCacheBytes() + planned.memtableBytes() - (64 << 20));
    MemoryPlan set = plan(Map.of("storage.block-cache.capacity", "1GB"), small);
    assertThat(set.blockCacheBytes()).isEqualTo(GIB);
    assertThat(set.fits()).isFalse();
    MemoryPlan largeHeap = plan(Map.of(), new Machine(2, 4 * GIB, 3 * GIB));
    assertThat(largeHeap.fits()).as("%s", largeHeap).isTrue();
    assertThat(plan(Map.of("rocksdb.write-buffer-limit", "0KB"), small).memtableBytes())
        .as("no limit: as many as the families may have")
        .isGreaterThan(GIB);
  }

  @Test
  void thePlanIsReadable() {
    assertThat(plan(Map.of(), machine(2 * GIB)))
        .hasToString(
            "up to 1920 of 2048 MiB of memory: heap 512, network buffers 256, memtables 256,"
                + " block cache 640, JVM overhead 256");
  }

  private static MemoryPlan plan(Map<String, String> items, Machine machine) {
    return TikvConfig.load(null, items, machine).memory(machine);
  }

  private static long writeBufferLimit(long memory) {
    return TikvConfig.load(null, Map.of(), machine(memory)).rocks().dbWriteBufferBytes();
  }

  /** With the heap that the launcher gives. */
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
