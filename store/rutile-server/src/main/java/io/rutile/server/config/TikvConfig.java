package io.rutile.server.config;

import io.rutile.backup.export.BackupSettings;
import io.rutile.backup.log.LogSettings;
import io.rutile.base.config.ConfigMapper;
import io.rutile.base.config.Draft;
import io.rutile.base.config.OtherKeys;
import io.rutile.base.config.ReadableSize;
import io.rutile.base.config.Setting;
import io.rutile.base.log.LogConfig;
import io.rutile.base.memory.MemoryBudget;
import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.cdc.CdcSettings;
import io.rutile.coprocessor.request.Coprocessor;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.crypt.EncryptionSettings;
import io.rutile.engine.raftlog.RaftLogConfig;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.importer.ImportSettings;
import io.rutile.rpc.server.GrpcServerConfig;
import io.rutile.server.resolvedts.ResolvedTsSettings;
import io.rutile.store.settings.RaftstoreConfig;
import io.rutile.store.settings.RegionLimits;
import io.rutile.txn.gc.GcSettings;
import io.rutile.txn.scheduler.EngineFlowControl;
import io.rutile.txn.storage.StorageOptions;
import io.rutile.txn.usage.TopSql;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A store's configuration, as written in {@code tikv.toml}. Every setting declared here has an
 * effect, unless it is marked obsolete. TiKV settings that have no effect in Rutile are accepted
 * too, so that existing files work; the resource {@code keys-without-effect.txt} lists them with
 * the reason. Any other key is reported with its file, its line and the allowed alternatives.
 *
 * <p>{@link #load} reads the file, applies the command line's overrides, and derives the remaining
 * defaults from the machine. The methods that build a module's settings require such a complete
 * configuration. To start a store, wrap it in a {@link LiveConfig}.
 */
public record TikvConfig(
    @Setting(
            key = MEMORY,
            about =
                "Maximum memory that this store may use; defaults to all the memory of the machine"
                    + " or container.",
            derived = true)
        @Nullable ReadableSize memoryUsageLimit,
    @Setting(about = "Path of the slow log file; if empty, slow requests go to the main log.")
        String slowLogFile,
    @Setting(
            about = "Requests that take longer than this go to the slow log; 0 disables this.",
            byDefault = "1s",
            online = true)
        Duration slowLogThreshold,
    LogConfig log,
    ServerSection server,
    GrpcServerConfig grpc,
    Coprocessor.Settings queries,
    StorageSection storage,
    StorageOptions.Reads reads,
    StorageOptions.Writes writes,
    StorageOptions.Locks locks,
    StorageOptions.MaxTs maxTs,
    StorageOptions.Quota quota,
    EngineFlowControl.Settings flowControl,
    Pd pd,
    RaftstoreConfig raftstore,
    RocksConfig rocksdb,
    RaftLogConfig raftLog,
    GcSettings gc,
    ResolvedTsSettings resolvedTs,
    @Setting(
            key = "resource-control.enabled",
            about = "Whether requests are scheduled by the priority of their resource group.",
            byDefault = "true")
        boolean resourceControl,
    TopSql.Settings topSql,
    BackupSettings backup,
    CdcSettings feeds,
    LogSettings logBackup,
    ImportSettings imports,
    SecuritySection security,
    EncryptionSettings encryption) {
  private static final String IGNORED_KEYS_RESOURCE = "keys-without-effect.txt";
  private static final String MEMORY = "memory-usage-limit";
  private static final String BLOCK_CACHE = "storage.block-cache.capacity";
  private static final String MEMTABLES = "rocksdb.write-buffer-limit";

  /** The settings that default to a share of the heap. */
  private static final Map<String, Share> QUOTAS =
      Map.of(
          "server.grpc-memory-pool-quota", Share.REQUESTS,
          "storage.memory-quota", Share.WRITES,
          "pessimistic-txn.in-memory-instance-size-limit", Share.PESSIMISTIC_LOCKS,
          "resolved-ts.memory-quota", Share.RESOLVED_TS,
          "cdc.sink-memory-quota", Share.CDC,
          "log-backup.file-size-limit", Share.LOG_BACKUP);

  /** Section {@code [pd]}. */
  public record Pd(
      @Setting(about = "Addresses of PD members.", byDefault = "127.0.0.1:2379")
          List<String> endpoints) {
    public Pd {
      if (endpoints.isEmpty()) {
        throw new IllegalArgumentException(
            "endpoints is empty: at least one PD address is required");
      }
      endpoints.forEach(
          endpoint -> Addresses.check("pd.endpoints", endpoint.replaceFirst("^https?://", "")));
    }
  }

  /**
   * Overrides for {@link #load} that let a store share a small machine with other processes: small
   * caches, buffers and reserves.
   */
  public static Map<String, String> sharedMachine() {
    Map<String, String> items = new HashMap<>();
    items.put("server.grpc-concurrency", "2");
    items.put("server.graceful-shutdown-timeout", "5s");
    items.put("storage.reserve-space", "128MB"); // Half of the reserve covers unflushed memtables.
    items.putAll(RocksConfig.forSmallMachine());
    items.putAll(RaftLogConfig.forSmallMachine());
    return items;
  }

  /** The parser and schema of {@code tikv.toml}. */
  public static ConfigMapper<TikvConfig> mapper() {
    InputStream list =
        Objects.requireNonNull(TikvConfig.class.getResourceAsStream(IGNORED_KEYS_RESOURCE));
    return new ConfigMapper<>(TikvConfig.class, OtherKeys.read(list));
  }

  /**
   * Loads a complete configuration.
   *
   * @param file the configuration file, or null for none
   * @param items command-line overrides, by key
   * @throws io.rutile.base.config.ConfigException listing all errors in the file and the overrides
   */
  public static TikvConfig load(@Nullable Path file, Map<String, String> items, Machine machine) {
    ConfigMapper<TikvConfig> mapper = mapper();
    return complete(file == null ? mapper.draft() : mapper.read(file), items, machine);
  }

  /**
   * Loads the configuration at startup, where unknown keys are ignored.
   *
   * @param warnings receives a line for each unknown key, and for each setting that has no effect
   */
  public static TikvConfig load(
      @Nullable Path file, Map<String, String> items, Machine machine, Consumer<String> warnings) {
    ConfigMapper<TikvConfig> mapper = mapper();
    return complete(file == null ? mapper.draft() : mapper.read(file, warnings), items, machine);
  }

  private static TikvConfig complete(
      Draft<TikvConfig> file, Map<String, String> items, Machine machine) {
    Draft<TikvConfig> draft = withRegionLimits(file.with(items));
    draft.config().server.requireReachable(draft.config().security.tls().isPresent());
    RegionLimits.checkSplitWithinMax(draft.config().raftstore.split());
    return draft.complete(draft.config().derived(machine, draft.pendingKeys()));
  }

  /** Derives the region limits that are not set; they do not depend on the machine. */
  static Draft<TikvConfig> withRegionLimits(Draft<TikvConfig> draft) {
    return draft.withDerived(
        RegionLimits.derived(draft.config().raftstore.split(), draft.pendingKeys()));
  }

  /**
   * The defaults that derive from the machine and from other settings.
   *
   * @param unsetKeys the settings that are not set explicitly
   */
  private Map<String, String> derived(Machine host, Set<String> unsetKeys) {
    Machine machine = applyMemoryLimit(host);
    int cores = machine.cores();
    Map<String, String> items = new HashMap<>();
    items.put(MEMORY, String.valueOf(machine.memoryBytes()));
    MemoryBudget memory = memory(machine, unsetKeys);
    boolean limitMemtables = memory.memtableBytes() < rocksdb.fullMemtablesBytes();
    items.put(BLOCK_CACHE, String.valueOf(memory.blockCacheBytes()));
    items.put(MEMTABLES, limitMemtables ? memory.memtableBytes() + "" : "0");
    items.put("server.grpc-concurrency", String.valueOf(eventLoops(cores)));
    // On two cores, use one thread, which sends a transaction's entries in one frame and with one
    // sync.
    int storeLoops = cores <= 2 ? 1 : Math.clamp(cores / 4, 2, 16);
    items.put("raftstore.store-pool-size", String.valueOf(storeLoops));
    items.put(
        "raftstore.apply-pool-size",
        String.valueOf(Math.clamp(cores / 4, 2, WriteBatch.MAX_LANES)));
    items.put("server.grpc-raft-conn-num", String.valueOf(Math.clamp(storeLoops / 2, 1, 4)));
    // A low WAL limit forces early memtable flushes, while a high limit slows restarts, which
    // replay the WAL.
    items.put(
        "rocksdb.max-total-wal-size",
        String.valueOf(Math.clamp(machine.memoryBytes() / 64, 256L << 20, 2L << 30)));
    items.put("gc.num-threads", String.valueOf(Math.clamp(cores / 4, 2, 8)));
    String jobs = "rocksdb.max-background-jobs";
    int jobCount =
        unsetKeys.contains(jobs) ? Math.clamp(cores - 1, 2, 9) : rocksdb.maxBackgroundJobs();
    items.put(jobs, String.valueOf(jobCount));
    items.put("rocksdb.max-sub-compactions", String.valueOf(Math.clamp(jobCount / 3, 1, 3)));
    QUOTAS.forEach((key, share) -> items.put(key, share.bytes(machine.heapBytes()) + ""));
    items.putAll(StorageOptions.derived(cores));
    items.putAll(RaftstoreConfig.derived(raftstore.split().regionSplitBytes()));
    items.put(
        "raftstore.store-liveness-timeout",
        raftstore.election().livenessTimeout().toMillis() + "ms");
    items.putAll(
        BackupSettings.derived(cores, machine.memoryBytes(), raftstore.split().regionMaxBytes()));
    return items;
  }

  /**
   * Returns the number of gRPC event loops. On two cores, a second loop would only halve the batch
   * that each wakeup serves.
   */
  private static int eventLoops(int cores) {
    return cores <= 2 ? 1 : Math.max(Math.min(cores, 5), cores / 2);
  }

  /** The memory budget on the given machine. */
  public MemoryBudget memory(Machine machine) {
    return memory(applyMemoryLimit(machine), Set.of());
  }

  private Machine applyMemoryLimit(Machine host) {
    return memoryUsageLimit == null ? host : host.withMemoryLimit(memoryUsageLimit.bytes());
  }

  private MemoryBudget memory(Machine machine, Set<String> unsetKeys) {
    MemoryBudget budget = machine.budget();
    long limit =
        unsetKeys.contains(MEMTABLES) ? budget.memtableBytes() : rocksdb.dbWriteBufferBytes();
    long fullBytes = rocksdb.fullMemtablesBytes();
    budget = budget.withMemtables(limit == 0 ? fullBytes : Math.min(limit, fullBytes));
    return unsetKeys.contains(BLOCK_CACHE)
        ? budget
        : budget.withBlockCache(rocksdb.blockCacheBytes());
  }

  public Path engineDir() {
    return Path.of(storage.dataDir()).resolve("db");
  }

  public Path raftLogDir() {
    return storage.raftLogDir().isEmpty()
        ? Path.of(storage.dataDir()).resolve("raft-engine")
        : Path.of(storage.raftLogDir());
  }

  public Path snapshotDir() {
    return Path.of(storage.dataDir()).resolve("snap");
  }

  /** The directory of SST files that await ingestion. */
  public Path importDir() {
    return Path.of(storage.dataDir()).resolve("import");
  }

  /** The KV engine's options, including the I/O rate limit and flow control from other sections. */
  public RocksConfig rocks() {
    long engineLimit = rocksdb.rateBytesPerSecond();
    long limit = storage.ioBytesPerSecond();
    return rocksdb.with(
        Map.of(
            "rocksdb.rate-bytes-per-sec",
            limit > 0 && (engineLimit == 0 || limit < engineLimit) ? limit : engineLimit,
            "rocksdb.flow-control",
            flowControl.enabled()));
  }

  public StorageOptions.Settings storageSettings() {
    return new StorageOptions.Settings(storage.api(), reads, writes, locks, maxTs);
  }
}
