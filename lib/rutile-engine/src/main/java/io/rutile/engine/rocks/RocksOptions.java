package io.rutile.engine.rocks;

import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.rocks.ffi.BackgroundErrors;
import io.rutile.engine.rocks.ffi.EncryptedEnvironment;
import io.rutile.engine.rocks.ffi.ExitHandler;
import io.rutile.engine.rocks.ffi.NativeCompactionFilters;
import io.rutile.engine.rocks.ffi.RowPrefix;
import io.rutile.engine.rocks.scan.BlockReader;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionPriority;
import org.rocksdb.CompressionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.HyperClockCache;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.Statistics;
import org.rocksdb.StatsLevel;
import org.rocksdb.WALRecoveryMode;

/**
 * The native option objects of one engine, built from {@link RocksConfig} and freed in reverse
 * order after the database. Owned by the engine.
 *
 * <p>The WAL uses point-in-time recovery, which drops an unsynced tail torn by a power loss. No
 * acknowledged write is lost, because applied entries stay in the Raft log until the engine has
 * synced them, and are applied again.
 */
final class RocksOptions implements AutoCloseable {
  /**
   * Disables RocksDB's flag for index blocks with uniformly distributed keys, because older readers
   * such as TiKV reject blocks that have it.
   */
  private static final double DISABLE_UNIFORM_FLAG = -1;

  /** Passed as the estimated block size, this makes the cache's hash table grow as needed. */
  private static final long AUTOMATIC_TABLE_SIZE = 0;

  private static final double MEMTABLE_BLOOM_SIZE_RATIO = 0.01;

  /**
   * Effectively disables RocksDB's write slowdown. Writes must not {@linkplain WriteGuard wait
   * inside RocksDB}, so a large batch would be rejected for the whole duration of a slowdown.
   * RocksDB therefore only stops writes, and flow control slows them down.
   */
  private static final long NO_SLOWDOWN_BYTES_PER_SECOND = 1L << 46;

  /**
   * How often an idle database looks for compactions. Releasing a snapshot starts none, even if it
   * kept tombstones in the last level.
   */
  private static final long COMPACTION_CHECK_SECONDS = 10;

  private static final long INFO_LOG_BYTES = 16L << 20;
  private static final long INFO_LOG_FILES = 4;

  /** Within a few percent of zstd's default level in size, at half its CPU time. */
  private static final int BOTTOMMOST_ZSTD_LEVEL = 1;

  private final ArrayDeque<AutoCloseable> owned = new ArrayDeque<>();
  private final Map<Cf, ColumnFamilyOptions> cfOptions = new EnumMap<>(Cf.class);
  private final DataFiles files;
  private final ManifestMark manifest;
  private final WalMark wal;
  private final WalSync walSync;
  private final DBOptions database;
  private final Cache blockCache;
  private final WriteRate writeRate;
  private final @Nullable Statistics statistics;
  private final CompactionListener compactionListener = new CompactionListener();
  private final @Nullable EncryptedEnvironment environment;

  /**
   * @param filters the compaction filters, for the column families that have one
   * @param keys the encryption keys; null for unencrypted files
   */
  RocksOptions(
      Path directory,
      RocksConfig config,
      Map<Cf, CompactionFilter> filters,
      @Nullable FileKeys keys,
      DataFiles files) {
    this.files = files;
    manifest = registerForClose(new ManifestMark(directory, files));
    wal = registerForClose(new WalMark(directory));
    walSync = registerForClose(new WalSync(directory));
    environment = keys == null ? null : EncryptedEnvironment.of(keys);
    blockCache =
        registerForClose(
            new HyperClockCache(config.blockCacheBytes(), AUTOMATIC_TABLE_SIZE, -1, false));
    statistics = config.statistics() ? registerForClose(new Statistics()) : null;
    writeRate = registerForClose(new WriteRate(config.rateBytesPerSecond()));
    database = registerForClose(baseDbOptions());
    configureDbOptions(config);
    if (environment != null) {
      environment.applyTo(database);
    }
    for (Cf cf : Cf.values()) {
      cfOptions.put(cf, cfOptions(config.of(cf), cf == Cf.WRITE, filters.get(cf)));
    }
    registerForClose(ExitHandler.trackEngine(keys != null));
  }

  DataFiles files() {
    return files;
  }

  DBOptions database() {
    return database;
  }

  ColumnFamilyOptions cfOptions(Cf cf) {
    ColumnFamilyOptions options = cfOptions.get(cf);
    if (options == null) {
      throw new IllegalStateException("no options for column family " + cf);
    }
    return options;
  }

  /** Options for reading this engine's files outside the database. The caller frees them. */
  Options forFiles() {
    return EncryptedEnvironment.options(environment);
  }

  /** The number of compactions, by CF and reason. */
  Map<CompactionListener.CountKey, LongAdder> compactions() {
    return compactionListener.counts();
  }

  ManifestMark manifest() {
    return manifest;
  }

  WalMark wal() {
    return wal;
  }

  WalSync walSync() {
    return walSync;
  }

  WriteRate writeRate() {
    return writeRate;
  }

  Cache blockCache() {
    return blockCache;
  }

  @Nullable Statistics statistics() {
    return statistics;
  }

  @Override
  public void close() {
    while (!owned.isEmpty()) {
      try {
        owned.removeLast().close();
      } catch (Exception e) {
        throw new IllegalStateException("failed to free a RocksDB options object", e);
      }
    }
  }

  private <T extends AutoCloseable> T registerForClose(T object) {
    owned.addLast(object);
    return object;
  }

  private void configureDbOptions(RocksConfig config) {
    database
        .setCreateIfMissing(true)
        .setCreateMissingColumnFamilies(true)
        .setParanoidChecks(true)
        .setMaxOpenFiles(OpenFiles.clampToProcessLimit(config.maxOpenFiles()))
        .setMaxBackgroundJobs(config.maxBackgroundJobs())
        .setMaxSubcompactions(config.maxSubCompactions())
        .setMaxCompactionTriggerWakeupSeconds(COMPACTION_CHECK_SECONDS)
        .setBytesPerSync(config.bytesPerSync())
        .setWalBytesPerSync(config.walBytesPerSync())
        .setCompactionReadaheadSize(config.compactionReadaheadBytes())
        .setWritableFileMaxBufferSize(config.writeBlockBytes())
        .setMaxTotalWalSize(config.maxTotalWalBytes())
        .setDbWriteBufferSize(MemtableLimit.flushBytes(config.dbWriteBufferBytes()))
        .setWalTtlSeconds(WalArchive.TTL_SECONDS)
        .setWalRecoveryMode(WALRecoveryMode.PointInTimeRecovery)
        .setEnablePipelinedWrite(false)
        .setDelayedWriteRate(NO_SLOWDOWN_BYTES_PER_SECOND)
        // Otherwise closing an iterator may delete obsolete files, even on an event loop.
        .setAvoidUnnecessaryBlockingIO(true)
        .setInfoLogLevel(InfoLogLevel.INFO_LEVEL)
        .setMaxLogFileSize(INFO_LOG_BYTES)
        .setKeepLogFileNum(INFO_LOG_FILES)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0);
    database.setRateLimiter(writeRate.limiter());
    database.setListeners(
        List.of(registerForClose(compactionListener), manifest, writeRate, walSync));
    BackgroundErrors.install(database);
    if (statistics != null) {
      statistics.setStatsLevel(StatsLevel.EXCEPT_DETAILED_TIMERS);
      database.setStatistics(statistics);
    }
  }

  static DBOptions baseDbOptions() {
    Properties options = new Properties();
    // Otherwise recovery skips a WAL that is missing or cut short, and replays the later ones.
    options.setProperty("track_and_verify_wals_in_manifest", "true");
    return DBOptions.getDBOptionsFromProps(options);
  }

  /**
   * Applies the options that only the C API can set. That API has no type for CF options, so they
   * are set on a temporary {@code Options}.
   */
  private ColumnFamilyOptions baseCfOptions(
      boolean hasTimestampedKeys, @Nullable CompactionFilter filter) {
    try (ColumnFamilyOptions plain =
            ColumnFamilyOptions.getColumnFamilyOptionsFromProps(propertiesWithoutSetters());
        DBOptions dbOptions = new DBOptions();
        Options combined = new Options(dbOptions, plain)) {
      if (hasTimestampedKeys) {
        RowPrefix.install(combined);
      }
      if (filter != null) {
        NativeCompactionFilters.install(combined, filter);
      }
      return new ColumnFamilyOptions(combined);
    }
  }

  /** Options for which RocksJava has no setter. */
  private static Properties propertiesWithoutSetters() {
    Properties options = new Properties();
    // Evicts the blocks of obsolete files immediately, instead of when the cache is full.
    options.setProperty("uncache_aggressiveness", "300");
    return options;
  }

  private ColumnFamilyOptions cfOptions(
      CfConfig config, boolean hasTimestampedKeys, @Nullable CompactionFilter filter) {
    BlockBasedTableConfig table = new BlockBasedTableConfig();
    table
        .setBlockCache(blockCache)
        .setBlockSize(config.blockSizeBytes())
        .setCacheIndexAndFilterBlocks(true)
        .setCacheIndexAndFilterBlocksWithHighPriority(true)
        .setPinL0FilterAndIndexBlocksInCache(true)
        .setUniformCvThreshold(DISABLE_UNIFORM_FLAG)
        .setWholeKeyFiltering(!hasTimestampedKeys);
    if (config.bloomBitsPerKey() > 0) {
      table.setFilterPolicy(registerForClose(new BloomFilter(config.bloomBitsPerKey(), false)));
      table.setOptimizeFiltersForMemory(true);
      // Partition the filters, because a whole file's filter takes megabytes. A filter that is
      // larger than a shard of the block cache is never cached, and every lookup would read it from
      // disk.
      table.setPartitionFilters(true).setIndexType(IndexType.kTwoLevelIndexSearch);
    }
    ColumnFamilyOptions options = registerForClose(baseCfOptions(hasTimestampedKeys, filter));
    BlockReader.pinOptions(options, table);
    options
        .setTableFormatConfig(table)
        .setWriteBufferSize(config.writeBufferSizeBytes())
        .setMaxWriteBufferNumber(config.maxWriteBufferNumber())
        .setMaxBytesForLevelBase(config.maxBytesForLevelBase())
        .setTargetFileSizeBase(config.targetFileSizeBase())
        .setLevelCompactionDynamicLevelBytes(true)
        .setCompactionPriority(CompactionPriority.MinOverlappingRatio)
        .setLevel0FileNumCompactionTrigger(config.level0CompactionTrigger())
        .setLevel0SlowdownWritesTrigger(config.level0SlowdownTrigger())
        .setLevel0StopWritesTrigger(config.level0StopTrigger())
        .setSoftPendingCompactionBytesLimit(config.softPendingCompactionBytes())
        .setHardPendingCompactionBytesLimit(config.hardPendingCompactionBytes())
        .setMaxCompactionBytes(config.maxCompactionBytes())
        .setMaxBytesForLevelMultiplier(config.levelMultiplier())
        .setDisableAutoCompactions(config.disableAutoCompactions())
        .setCompressionPerLevel(compressions(config.compressionPerLevel()))
        .setBottommostCompressionType(compression(config.bottommostCompression()))
        // Avoids the skip list search for a key that is not in the memtable.
        .setMemtableWholeKeyFiltering(!hasTimestampedKeys)
        .setMemtablePrefixBloomSizeRatio(MEMTABLE_BLOOM_SIZE_RATIO)
        // By default, RocksDB rewrites every file after 30 days.
        .setTtl(0)
        .setPeriodicCompactionSeconds(0);
    if (config.bottommostCompression().equals("zstd")) {
      options.setBottommostCompressionOptions(
          registerForClose(new CompressionOptions())
              .setLevel(BOTTOMMOST_ZSTD_LEVEL)
              .setEnabled(true));
    }
    TitanConfig titan = config.titan();
    if (titan.enabled()) {
      options
          .setEnableBlobFiles(true)
          .setMinBlobSize(titan.minBlobSizeBytes())
          .setBlobFileSize(titan.blobFileSizeBytes())
          .setBlobCompressionType(compression(titan.compression()))
          .setEnableBlobGarbageCollection(true)
          .setBlobGarbageCollectionAgeCutoff(BlobGarbage.AGE_CUTOFF)
          .setBlobGarbageCollectionForceThreshold(titan.discardableRatio());
    }
    return options;
  }

  private static List<CompressionType> compressions(List<String> names) {
    List<CompressionType> types = new ArrayList<>(names.size());
    for (String name : names) {
      types.add(compression(name));
    }
    return types;
  }

  private static CompressionType compression(String name) {
    return switch (name) {
      case "no" -> CompressionType.NO_COMPRESSION;
      case "lz4" -> CompressionType.LZ4_COMPRESSION;
      case "zstd" -> CompressionType.ZSTD_COMPRESSION;
      case "snappy" -> CompressionType.SNAPPY_COMPRESSION;
      case "lz4hc" -> CompressionType.LZ4HC_COMPRESSION;
      case "zlib" -> CompressionType.ZLIB_COMPRESSION;
      case "bzip2" -> CompressionType.BZLIB2_COMPRESSION;
      case "disable" -> CompressionType.DISABLE_COMPRESSION_OPTION;
      default -> throw new IllegalArgumentException("unknown compression " + name);
    };
  }
}
