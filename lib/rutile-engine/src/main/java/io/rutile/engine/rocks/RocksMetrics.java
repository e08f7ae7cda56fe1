package io.rutile.engine.rocks;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineDiskUsage;
import io.rutile.engine.api.EngineMetric;
import io.rutile.engine.api.EngineStatistics;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.HistogramData;
import org.rocksdb.HistogramType;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/**
 * Reads RocksDB's properties, tickers and histograms under TiKV's names and labels, so that TiKV's
 * dashboards work. It avoids the properties that walk all SST files under RocksDB's mutex, because
 * taking a snapshot needs that mutex too. Thread-safe; the caller must keep the engine open.
 */
final class RocksMetrics {
  private static final String DB = "kv";
  private static final int LEVELS = 7;
  private static final long MILLIS_PER_SECOND = 1_000;

  /**
   * A level with more files than this has its compression ratio recomputed only when its file count
   * changes by over 10%.
   */
  private static final int MAX_FILES_ALWAYS_MEASURED = 256;

  private record Level(Cf cf, int number) {}

  private record Compression(long files, double ratio) {}

  private record Ticker(TickerType type, String metric, String label) {}

  private record Histogram(HistogramType type, String metric, String label) {}

  private static final List<Ticker> TICKERS =
      List.of(
          new Ticker(TickerType.BLOCK_CACHE_MISS, "cache_efficiency", "block_cache_miss"),
          new Ticker(TickerType.BLOCK_CACHE_HIT, "cache_efficiency", "block_cache_hit"),
          new Ticker(TickerType.BLOCK_CACHE_ADD, "cache_efficiency", "block_cache_add"),
          new Ticker(
              TickerType.BLOCK_CACHE_ADD_FAILURES, "cache_efficiency", "block_cache_add_failures"),
          new Ticker(
              TickerType.BLOCK_CACHE_INDEX_MISS, "cache_efficiency", "block_cache_index_miss"),
          new Ticker(TickerType.BLOCK_CACHE_INDEX_HIT, "cache_efficiency", "block_cache_index_hit"),
          new Ticker(
              TickerType.BLOCK_CACHE_FILTER_MISS, "cache_efficiency", "block_cache_filter_miss"),
          new Ticker(
              TickerType.BLOCK_CACHE_FILTER_HIT, "cache_efficiency", "block_cache_filter_hit"),
          new Ticker(TickerType.BLOCK_CACHE_DATA_MISS, "cache_efficiency", "block_cache_data_miss"),
          new Ticker(TickerType.BLOCK_CACHE_DATA_HIT, "cache_efficiency", "block_cache_data_hit"),
          new Ticker(TickerType.BLOCK_CACHE_INDEX_ADD, "cache_efficiency", "block_cache_index_add"),
          new Ticker(
              TickerType.BLOCK_CACHE_FILTER_ADD, "cache_efficiency", "block_cache_filter_add"),
          new Ticker(TickerType.BLOCK_CACHE_DATA_ADD, "cache_efficiency", "block_cache_data_add"),
          new Ticker(
              TickerType.BLOCK_CACHE_INDEX_BYTES_INSERT,
              "cache_efficiency",
              "block_cache_index_bytes_insert"),
          new Ticker(
              TickerType.BLOCK_CACHE_FILTER_BYTES_INSERT,
              "cache_efficiency",
              "block_cache_filter_bytes_insert"),
          new Ticker(
              TickerType.BLOCK_CACHE_DATA_BYTES_INSERT,
              "cache_efficiency",
              "block_cache_data_bytes_insert"),
          new Ticker(TickerType.BLOCK_CACHE_BYTES_READ, "flow_bytes", "block_cache_byte_read"),
          new Ticker(TickerType.BLOCK_CACHE_BYTES_WRITE, "flow_bytes", "block_cache_byte_write"),
          new Ticker(TickerType.NUMBER_KEYS_WRITTEN, "flow_bytes", "keys_written"),
          new Ticker(TickerType.NUMBER_KEYS_READ, "flow_bytes", "keys_read"),
          new Ticker(TickerType.NUMBER_KEYS_UPDATED, "flow_bytes", "keys_updated"),
          new Ticker(TickerType.BYTES_WRITTEN, "flow_bytes", "bytes_written"),
          new Ticker(TickerType.BYTES_READ, "flow_bytes", "bytes_read"),
          new Ticker(TickerType.ITER_BYTES_READ, "flow_bytes", "iter_bytes_read"),
          new Ticker(TickerType.WAL_FILE_BYTES, "flow_bytes", "wal_file_bytes"),
          new Ticker(TickerType.FLUSH_WRITE_BYTES, "flow_bytes", "flush_write_bytes"),
          new Ticker(TickerType.BLOOM_FILTER_USEFUL, "bloom_efficiency", "bloom_useful"),
          new Ticker(
              TickerType.BLOOM_FILTER_PREFIX_CHECKED, "bloom_efficiency", "bloom_prefix_checked"),
          new Ticker(
              TickerType.BLOOM_FILTER_PREFIX_USEFUL, "bloom_efficiency", "bloom_prefix_useful"),
          new Ticker(
              TickerType.LAST_LEVEL_SEEK_FILTERED, "bloom_efficiency", "last_level_seek_filtered"),
          new Ticker(
              TickerType.LAST_LEVEL_SEEK_FILTER_MATCH,
              "bloom_efficiency",
              "last_level_seek_filter_match"),
          new Ticker(
              TickerType.NON_LAST_LEVEL_SEEK_FILTERED,
              "bloom_efficiency",
              "non_last_level_seek_filtered"),
          new Ticker(
              TickerType.NON_LAST_LEVEL_SEEK_FILTER_MATCH,
              "bloom_efficiency",
              "non_last_level_seek_filter_match"),
          new Ticker(TickerType.MEMTABLE_HIT, "memtable_efficiency", "memtable_hit"),
          new Ticker(TickerType.MEMTABLE_MISS, "memtable_efficiency", "memtable_miss"),
          new Ticker(TickerType.GET_HIT_L0, "get_served", "get_hit_l0"),
          new Ticker(TickerType.GET_HIT_L1, "get_served", "get_hit_l1"),
          new Ticker(TickerType.GET_HIT_L2_AND_UP, "get_served", "get_hit_l2_and_up"),
          new Ticker(TickerType.WRITE_DONE_BY_SELF, "write_served", "write_done_by_self"),
          new Ticker(TickerType.WRITE_DONE_BY_OTHER, "write_served", "write_done_by_other"),
          new Ticker(TickerType.WRITE_WITH_WAL, "write_served", "write_with_wal"),
          new Ticker(
              TickerType.COMPACTION_KEY_DROP_NEWER_ENTRY,
              "compaction_key_drop",
              "compaction_key_drop_newer_entry"),
          new Ticker(
              TickerType.COMPACTION_KEY_DROP_OBSOLETE,
              "compaction_key_drop",
              "compaction_key_drop_obsolete"),
          new Ticker(
              TickerType.COMPACTION_KEY_DROP_RANGE_DEL,
              "compaction_key_drop",
              "compaction_key_drop_range_del"),
          new Ticker(TickerType.COMPACT_READ_BYTES, "compaction_flow_bytes", "bytes_read"),
          new Ticker(TickerType.COMPACT_WRITE_BYTES, "compaction_flow_bytes", "bytes_written"),
          new Ticker(TickerType.NUMBER_DB_SEEK, "locate", "number_db_seek"),
          new Ticker(TickerType.NUMBER_DB_NEXT, "locate", "number_db_next"),
          new Ticker(TickerType.NUMBER_DB_PREV, "locate", "number_db_prev"),
          new Ticker(TickerType.NUMBER_DB_SEEK_FOUND, "locate", "number_db_seek_found"),
          new Ticker(TickerType.NUMBER_DB_NEXT_FOUND, "locate", "number_db_next_found"),
          new Ticker(TickerType.NUMBER_DB_PREV_FOUND, "locate", "number_db_prev_found"),
          new Ticker(TickerType.NO_FILE_OPENS, "file_status", "no_file_opens"),
          new Ticker(TickerType.NO_FILE_ERRORS, "file_status", "no_file_errors"),
          new Ticker(TickerType.BLOB_DB_CACHE_HIT, "blob_cache_efficiency", "blob_cache_hit"),
          new Ticker(TickerType.BLOB_DB_CACHE_MISS, "blob_cache_efficiency", "blob_cache_miss"),
          new Ticker(
              TickerType.BLOB_DB_BLOB_FILE_BYTES_WRITTEN, "blob_flow_bytes", "bytes_written"),
          new Ticker(TickerType.BLOB_DB_BLOB_FILE_BYTES_READ, "blob_flow_bytes", "bytes_read"),
          new Ticker(TickerType.STALL_MICROS, "stall_micro_seconds", ""),
          new Ticker(TickerType.WAL_FILE_SYNCED, "wal_file_synced", ""));

  private static final List<Histogram> HISTOGRAMS =
      List.of(
          new Histogram(HistogramType.DB_GET, "get_micro_seconds", "get"),
          new Histogram(HistogramType.DB_WRITE, "write_micro_seconds", "write"),
          new Histogram(HistogramType.DB_SEEK, "seek_micro_seconds", "seek"),
          new Histogram(HistogramType.COMPACTION_TIME, "compaction_time", "compaction_time"),
          new Histogram(
              HistogramType.WAL_FILE_SYNC_MICROS, "wal_file_sync_micro_seconds", "wal_file_sync"),
          new Histogram(HistogramType.WRITE_STALL, "write_stall", "write_stall"),
          new Histogram(HistogramType.SST_READ_MICROS, "sst_read_micros", "sst_read_micros"),
          new Histogram(
              HistogramType.NUM_FILES_IN_SINGLE_COMPACTION,
              "num_files_in_single_compaction",
              "num_files_in_single_compaction"),
          new Histogram(HistogramType.BYTES_PER_READ, "bytes_per_read", "bytes_per_read"),
          new Histogram(HistogramType.BYTES_PER_WRITE, "bytes_per_write", "bytes_per_write"));

  /** Maps RocksDB's names of write stall causes to TiKV's labels. */
  private static final Map<String, String> STALLS =
      Map.of(
          "l0-file-count-limit-delays", "level0_file_limit_slowdown",
          "l0-file-count-limit-stops", "level0_file_limit_stop",
          "pending-compaction-bytes-delays", "pending_compaction_bytes_slowdown",
          "pending-compaction-bytes-stops", "pending_compaction_bytes_stop",
          "memtable-limit-delays", "memtable_count_limit_slowdown",
          "memtable-limit-stops", "memtable_count_limit_stop");

  private final RocksDB database;
  private final ColumnFamilyHandle[] cfHandles;
  private final RocksOptions options;
  private final Clock clock = Clock.system();
  private final Map<Level, Compression> compressions = new ConcurrentHashMap<>();

  RocksMetrics(RocksDB database, ColumnFamilyHandle[] cfHandles, RocksOptions options) {
    this.database = database;
    this.cfHandles = cfHandles;
    this.options = options;
  }

  /** Bytes of values in blob files that a key still refers to. */
  long liveBlobBytes(Cf cf) throws RocksDBException {
    ColumnFamilyHandle cfHandle = cfHandles[cf.ordinal()];
    long garbage = database.getLongProperty(cfHandle, "rocksdb.live-blob-file-garbage-size");
    return database.getLongProperty(cfHandle, "rocksdb.live-blob-file-size") - garbage;
  }

  /** Reads only the statistics that flow control needs. The sizes in the result are zero. */
  EngineStatistics readBacklog() throws RocksDBException {
    Sample sample = new Sample();
    for (Cf cf : Cf.values()) {
      sample.pendingCompactionBytes +=
          sample.property(cf, "rocksdb.estimate-pending-compaction-bytes");
      sample.property(cf, "rocksdb.num-immutable-mem-table");
      sample.level0Files = Math.max(sample.level0Files, filesAt(cf, 0, sample));
    }
    return statistics(sample);
  }

  EngineStatistics read() throws RocksDBException {
    Sample sample = new Sample();
    for (Cf cf : Cf.values()) {
      readCf(cf, sample);
      readCompactions(cf, sample);
    }
    sample.gauge("num_snapshots", database.getLongProperty("rocksdb.num-snapshots"));
    long oldest = database.getLongProperty("rocksdb.oldest-snapshot-time");
    long snapshotSeconds = oldest == 0 ? 0 : clock.wallMillis() / MILLIS_PER_SECOND - oldest;
    sample.gauge("oldest_snapshot_duration", Math.max(0, snapshotSeconds));
    for (String running : List.of("compactions", "flushes")) {
      long count = database.getLongProperty("rocksdb.num-running-" + running);
      sample.gauge("num_running_" + running, count);
    }
    sample.gauge("block_cache_size_bytes", options.blockCache().getUsage(), "cf", "all");
    sample.stalls.forEach((type, count) -> sample.gauge("write_stall_reason", count, "type", type));
    options
        .compactions()
        .forEach((cause, count) ->
            sample.metrics.add(
                new EngineMetric(
                    name("compaction_reason"),
                    labels("cf", cause.cfName(), "reason", cause.reason()),
                    count.sum())));
    Statistics statistics = options.statistics();
    if (statistics != null) {
      readStatistics(statistics, sample);
    }
    return statistics(sample);
  }

  private static EngineStatistics statistics(Sample sample) {
    return new EngineStatistics(
        sample.properties,
        sample.metrics,
        sample.usedBytes,
        sample.unflushedBytes,
        sample.pendingCompactionBytes,
        (int) sample.level0Files);
  }

  /** Reads the disk usage without the properties that RocksDB returns as string maps. */
  EngineDiskUsage readDiskUsage() throws RocksDBException {
    long files = 0;
    long memtableBytes = 0;
    for (ColumnFamilyHandle cfHandle : cfHandles) {
      files +=
          RangeEstimates.allFileBytes(database, cfHandle)
              + database.getLongProperty(cfHandle, "rocksdb.total-blob-file-size");
      memtableBytes += database.getLongProperty(cfHandle, "rocksdb.cur-size-all-mem-tables");
    }
    return new EngineDiskUsage(files + memtableBytes, memtableBytes);
  }

  private void readCf(Cf cf, Sample sample) throws RocksDBException {
    String name = cf.wireName();
    long files = RangeEstimates.allFileBytes(database, cfHandles[cf.ordinal()]);
    sample.properties.put("rocksdb.total-sst-files-size/" + name, files);
    long blobs = sample.property(cf, "rocksdb.total-blob-file-size");
    long memtableBytes = sample.property(cf, "rocksdb.cur-size-all-mem-tables");
    sample.usedBytes += files + blobs + memtableBytes;
    sample.unflushedBytes += memtableBytes;
    sample.gauge("size_bytes", files + blobs, "type", name);
    sample.gauge("memory_bytes", memtableBytes, "cf", name, "type", "mem-tables-all");
    sample.gauge(
        "memory_bytes",
        sample.property(cf, "rocksdb.estimate-table-readers-mem"),
        "cf",
        name,
        "type",
        "readers-mem");
    sample.gauge("estimate_num_keys", sample.property(cf, "rocksdb.estimate-num-keys"), "cf", name);
    long pending = sample.property(cf, "rocksdb.estimate-pending-compaction-bytes");
    sample.pendingCompactionBytes += pending;
    sample.gauge("pending_compaction_bytes", pending, "cf", name);
    sample.gauge(
        "num_immutable_mem_table",
        sample.property(cf, "rocksdb.num-immutable-mem-table"),
        "cf",
        name);
    for (int level = 0; level < LEVELS; level++) {
      long count = filesAt(cf, level, sample);
      sample.gauge("num_files_at_level", count, "cf", name, "level", Integer.toString(level));
      if (count > 0) {
        readCompression(new Level(cf, level), count, sample);
      }
      if (level == 0) {
        sample.level0Files = Math.max(sample.level0Files, count);
      }
    }
  }

  private long filesAt(Cf cf, int level, Sample sample) throws RocksDBException {
    String property = "rocksdb.num-files-at-level" + level;
    String text = database.getProperty(cfHandles[cf.ordinal()], property);
    long count = text == null ? 0 : Long.parseLong(text);
    sample.properties.put(property + "/" + cf.wireName(), count);
    return count;
  }

  private void readCompression(Level level, long files, Sample sample) throws RocksDBException {
    Compression cached = compressions.get(level);
    if (cached == null
        || files <= MAX_FILES_ALWAYS_MEASURED
        || Math.abs(files - cached.files) > files / 10) {
      String ratio =
          database.getProperty(
              cfHandles[level.cf.ordinal()], "rocksdb.compression-ratio-at-level" + level.number);
      cached = new Compression(files, ratio == null ? -1 : Double.parseDouble(ratio));
      compressions.put(level, cached);
    }
    if (cached.ratio >= 0) {
      Map<String, String> labels =
          labels("cf", level.cf.wireName(), "level", Integer.toString(level.number));
      sample.metrics.add(new EngineMetric(name("compression_ratio"), labels, cached.ratio));
    }
  }

  private void readCompactions(Cf cf, Sample sample) throws RocksDBException {
    ColumnFamilyHandle cfHandle = cfHandles[cf.ordinal()];
    String name = cf.wireName();
    long completed =
        options.compactions().entrySet().stream()
            .filter(count -> count.getKey().cfName().equals(name))
            .mapToLong(count -> count.getValue().sum())
            .sum();
    sample.gauge("event_total", completed, "cf", name, "type", "compaction");
    Map<String, String> stalls = database.getMapProperty(cfHandle, "rocksdb.cf-write-stall-stats");
    STALLS.forEach((reason, type) -> {
      String count = stalls.get(reason);
      sample.stalls.merge(type, count == null ? 0 : Long.parseLong(count), Long::sum);
    });
  }

  private static void readStatistics(Statistics statistics, Sample sample) {
    for (Ticker ticker : TICKERS) {
      double count = statistics.getTickerCount(ticker.type);
      Map<String, String> labels = ticker.label.isEmpty() ? labels() : labels("type", ticker.label);
      sample.metrics.add(new EngineMetric(name(ticker.metric), labels, count));
    }
    for (Histogram histogram : HISTOGRAMS) {
      HistogramData data = statistics.getHistogramData(histogram.type);
      sample.histogram(histogram, "_median", data.getMedian());
      sample.histogram(histogram, "_percentile95", data.getPercentile95());
      sample.histogram(histogram, "_percentile99", data.getPercentile99());
      sample.histogram(histogram, "_average", data.getAverage());
      sample.histogram(histogram, "_standard_deviation", data.getStandardDeviation());
      sample.histogram(histogram, "_max", data.getMax());
    }
  }

  private static String name(String metric) {
    return "tikv_engine_" + metric;
  }

  private static Map<String, String> labels(String... labelPairs) {
    Map<String, String> labels = new LinkedHashMap<>();
    labels.put("db", DB);
    for (int i = 0; i < labelPairs.length; i += 2) {
      labels.put(labelPairs[i], labelPairs[i + 1]);
    }
    return labels;
  }

  /** Accumulates the values of one reading. */
  private final class Sample {
    private final Map<String, Long> properties = new LinkedHashMap<>();
    private final List<EngineMetric> metrics = new ArrayList<>();
    private final Map<String, Long> stalls = new LinkedHashMap<>();
    private long usedBytes;
    private long unflushedBytes;
    private long pendingCompactionBytes;
    private long level0Files;

    long property(Cf cf, String property) throws RocksDBException {
      long value = database.getLongProperty(cfHandles[cf.ordinal()], property);
      properties.put(property + "/" + cf.wireName(), value);
      return value;
    }

    void gauge(String metric, long value, String... labelPairs) {
      metrics.add(new EngineMetric(name(metric), labels(labelPairs), value));
    }

    void histogram(Histogram histogram, String statistic, double value) {
      Map<String, String> labels = labels("type", histogram.label + statistic);
      metrics.add(new EngineMetric(name(histogram.metric), labels, value));
    }
  }
}
