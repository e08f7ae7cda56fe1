package io.rutile.engine.api;

import java.util.List;
import java.util.Map;

/**
 * A point-in-time sample of an engine's statistics.
 *
 * @param properties engine properties by name and CF, for example {@code
 *     rocksdb.num-files-at-level0/write}
 * @param metrics the properties and other statistics, under TiKV's metric names
 * @param usedBytes bytes on disk, including write-ahead logs
 * @param unflushedBytes the part of {@code usedBytes} that is only in memtables and write-ahead
 *     logs, and has yet to be flushed
 * @param pendingCompactionBytes the estimated compaction debt of all CFs
 * @param level0Files the largest number of L0 files in any CF
 */
public record EngineStatistics(
    Map<String, Long> properties,
    List<EngineMetric> metrics,
    long usedBytes,
    long unflushedBytes,
    long pendingCompactionBytes,
    int level0Files) {}
