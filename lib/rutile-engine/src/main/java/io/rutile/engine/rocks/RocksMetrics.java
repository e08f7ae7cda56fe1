package io.rutile.engine.rocks;

import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DiskUse;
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
 * Reads RocksDB's properties, tickers and histograms under TiKV's names and labels, so that its
 * dashboards work. It avoids the properties that walk all SST files under RocksDB's mutex, for
 * which every snapshot waits. Called within the engine's gate, by any thread.
 */
final class RocksMetrics {
  private static final String DB = "kv";
  private static final int LEVELS = 7;
  private static final long MILLIS_PER_SECOND = 1_000;

  /**
   * A level with more files than this has its compression ratio recomputed only when its file count
   * changes by over 10%.
   */
  private static final int WALKED_FILES_MAX = 256;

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
  private final ColumnFamilyHandle[] families;
  private final RocksOptions options;
  private final Clock clock = Clock.system();
  private final Map<Level, Compression> compressions = new ConcurrentHashMap<>();

  RocksMetrics(RocksDB database, ColumnFamilyHandle[] families, RocksOptions options) {
    this.database = database;
    this.families = families;
    this.options = options;
  }

  /** Bytes of values in blob files that a key still refers to. */
  long liveBlobBytes(Cf cf) throws RocksDBException {
    ColumnFamilyHandle family = families[cf.ordinal()];
    long garbage = database.getLongProperty(family, "rocksdb.live-blob-file-garbage-size");
    return database.getLongProperty(family, "rocksdb.live-blob-file-size") - garbage;
  }

  /** Reads only the statistics that flow control needs. The sizes in the result are zero. */
  EngineStatistics backlog() throws RocksDBException {
    Reading reading = new Reading();
    for (Cf cf : Cf.values()) {
      reading.pendingCompactionBytes +=
          reading.property(cf, "rocksdb.estimate-pending-compaction-bytes");
      reading.property(cf, "rocksdb.num-immutable-mem-table");
      reading.level0Files = Math.max(reading.level0Files, filesAt(cf, 0, reading));
    }
    return statistics(reading);
  }

  EngineStatistics read() throws RocksDBException {
    Reading reading = new Reading();
    for (Cf cf : Cf.values()) {
      readFamily(cf, reading);
      readCompactions(cf, reading);
    }
    reading.gauge("num_snapshots", database.getLongProperty("rocksdb.num-snapshots"));
    long oldest = database.getLongProperty("rocksdb.oldest-snapshot-time");
    long snapshotSeconds = oldest == 0 ? 0 : clock.wallMillis() / MILLIS_PER_SECOND - oldest;
    reading.gauge("oldest_snapshot_duration", Math.max(0, snapshotSeconds));
    for (String running : List.of("compactions", "flushes")) {
      long count = database.getLongProperty("rocksdb.num-running-" + running);
      reading.gauge("num_running_" + running, count);
    }
    reading.gauge("block_cache_size_bytes", options.blockCache().getUsage(), "cf", "all");
    reading.stalls.forEach(
        (type, count) -> reading.gauge("write_stall_reason", count, "type", type));
    options
        .compactions()
        .forEach((cause, count) ->
            reading.metrics.add(
                new EngineMetric(
                    name("compaction_reason"),
                    labels("cf", cause.family(), "reason", cause.reason()),
                    count.sum(),
                    true)));
    Statistics statistics = options.statistics();
    if (statistics != null) {
      readStatistics(statistics, reading);
    }
    return statistics(reading);
  }

  private EngineStatistics statistics(Reading reading) throws RocksDBException {
    long delayed = database.getLongProperty("rocksdb.actual-delayed-write-rate");
    long stopped = database.getLongProperty("rocksdb.is-write-stopped");
    return new EngineStatistics(
        reading.properties,
        reading.metrics,
        reading.usedBytes,
        reading.unflushedBytes,
        reading.pendingCompactionBytes,
        (int) reading.level0Files,
        delayed > 0 || stopped > 0);
  }

  /** Reads the disk usage without the properties that RocksDB returns as string maps. */
  DiskUse diskUse() throws RocksDBException {
    long files = 0;
    long tables = 0;
    for (ColumnFamilyHandle family : families) {
      files +=
          RangeEstimates.allFileBytes(database, family)
              + database.getLongProperty(family, "rocksdb.total-blob-file-size");
      tables += database.getLongProperty(family, "rocksdb.cur-size-all-mem-tables");
    }
    return new DiskUse(files + tables, tables);
  }

  private void readFamily(Cf cf, Reading reading) throws RocksDBException {
    String name = cf.wireName();
    long files = RangeEstimates.allFileBytes(database, families[cf.ordinal()]);
    reading.properties.put("rocksdb.total-sst-files-size/" + name, files);
    long blobs = reading.property(cf, "rocksdb.total-blob-file-size");
    long tables = reading.property(cf, "rocksdb.cur-size-all-mem-tables");
    reading.usedBytes += files + blobs + tables;
    reading.unflushedBytes += tables;
    reading.gauge("size_bytes", files + blobs, "type", name);
    reading.gauge("memory_bytes", tables, "cf", name, "type", "mem-tables-all");
    reading.gauge(
        "memory_bytes",
        reading.property(cf, "rocksdb.estimate-table-readers-mem"),
        "cf",
        name,
        "type",
        "readers-mem");
    reading.gauge(
        "estimate_num_keys", reading.property(cf, "rocksdb.estimate-num-keys"), "cf", name);
    long pending = reading.property(cf, "rocksdb.estimate-pending-compaction-bytes");
    reading.pendingCompactionBytes += pending;
    reading.gauge("pending_compaction_bytes", pending, "cf", name);
    reading.gauge(
        "num_immutable_mem_table",
        reading.property(cf, "rocksdb.num-immutable-mem-table"),
        "cf",
        name);
    for (int level = 0; level < LEVELS; level++) {
      long count = filesAt(cf, level, reading);
      reading.gauge("num_files_at_level", count, "cf", name, "level", Integer.toString(level));
      if (count > 0) {
        readCompression(new Level(cf, level), count, reading);
      }
      if (level == 0) {
        reading.level0Files = Math.max(reading.level0Files, count);
      }
    }
  }

  private long filesAt(Cf cf, int level, Reading reading) throws RocksDBException {
    String property = "rocksdb.num-files-at-level" + level;
    String text = database.getProperty(families[cf.ordinal()], property);
    long count = text == null ? 0 : Long.parseLong(text);
    reading.properties.put(property + "/" + cf.wireName(), count);
    return count;
  }

  private void readCompression(Level level, long files, Reading reading) throws RocksDBException {
    Compression known = compressions.get(level);
    if (known == null || files <= WALKED_FILES_MAX || Math.abs(files - known.files) > files / 10) {
      String ratio =
          database.getProperty(
              families[level.cf.ordinal()], "rocksdb.compression-ratio-at-level" + level.number);
      known = new Compression(files, ratio == null ? -1 : Double.parseDouble(ratio));
      compressions.put(level, known);
    }
    if (known.ratio >= 0) {
      Map<String, String> labels =
          labels("cf", level.cf.wireName(), "level", Integer.toString(level.number));
      reading.metrics.add(new EngineMetric(name("compression_ratio"), labels, known.ratio, false));
    }
  }

  private void readCompactions(Cf cf, Reading reading) throws RocksDBException {
    ColumnFamilyHandle family = families[cf.ordinal()];
    String name = cf.wireName();
    long done =
        options.compactions().entrySet().stream()
            .filter(count -> count.getKey().family().equals(name))
            .mapToLong(count -> count.getValue().sum())
            .sum();
    reading.gauge("event_total", done, "cf", name, "type", "compaction");
    Map<String, String> stalls = database.getMapProperty(family, "rocksdb.cf-write-stall-stats");
    STALLS.forEach((reason, type) -> {
      String count = stalls.get(reason);
      reading.stalls.merge(type, count == null ? 0 : Long.parseLong(count), Long::sum);
    });
  }

  private static void readStatistics(Statistics statistics, Reading reading) {
    for (Ticker ticker : TICKERS) {
      double count = statistics.getTickerCount(ticker.type);
      Map<String, String> labels = ticker.label.isEmpty() ? labels() : labels("type", ticker.label);
      reading.metrics.add(new EngineMetric(name(ticker.metric), labels, count, true));
    }
    for (Histogram histogram : HISTOGRAMS) {
      HistogramData data = statistics.getHistogramData(histogram.type);
      reading.histogram(histogram, "_median", data.getMedian());
      reading.histogram(histogram, "_percentile95", data.getPercentile95());
      reading.histogram(histogram, "_percentile99", data.getPercentile99());
      reading.histogram(histogram, "_average", data.getAverage());
      reading.histogram(histogram, "_standard_deviation", data.getStandardDeviation());
      reading.histogram(histogram, "_max", data.getMax());
    }
  }

  private static String name(String metric) {
    return "tikv_engine_" + metric;
  }

  private static Map<String, String> labels(String... pairs) {
    Map<String, String> labels = new LinkedHashMap<>();
    labels.put("db", DB);
    for (int i = 0; i < pairs.length; i += 2) {
      labels.put(pairs[i], pairs[i + 1]);
    }
    return labels;
  }

  /** Accumulates the values of one reading. */
  private final class Reading {
    private final Map<String, Long> properties = new LinkedHashMap<>();
    private final List<EngineMetric> metrics = new ArrayList<>();
    private final Map<String, Long> stalls = new LinkedHashMap<>();
    private long usedBytes;
    private long unflushedBytes;
    private long pendingCompactionBytes;
    private long level0Files;

    long property(Cf cf, String property) throws RocksDBException {
      long value = database.getLongProperty(families[cf.ordinal()], property);
      properties.put(property + "/" + cf.wireName(), value);
      return value;
    }

    void gauge(String metric, long value, String... pairs) {
      metrics.add(new EngineMetric(name(metric), labels(pairs), value, false));
    }

    void histogram(Histogram histogram, String statistic, double value) {
      Map<String, String> labels = labels("type", histogram.label + statistic);
      metrics.add(new EngineMetric(name(histogram.metric), labels, value, false));
    }
  }
}
