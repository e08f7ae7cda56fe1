package io.rutile.engine.rocks;

import io.rutile.engine.api.Cf;
import io.rutile.engine.rocks.ffi.BlockCacheCalls;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableColumnFamilyOptions.MutableColumnFamilyOptionsBuilder;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the options that RocksDB accepts while it is open. Its other options take effect at the
 * next start. Thread-safe; the caller must keep the engine open.
 */
final class LiveOptions {
  private static final Logger LOG = LoggerFactory.getLogger(LiveOptions.class);

  /** Set as text, since RocksJava rejects the value from its own setter. */
  private static final String LEVEL_MULTIPLIER = "max_bytes_for_level_multiplier=";

  private final RocksDB database;
  private final ColumnFamilyHandle[] cfHandles;
  private final RocksOptions options;
  private volatile RocksConfig current;

  /** Guarded by {@code this}. */
  private boolean backlogAllowed;

  /** CFs whose compactions stay off regardless of the configuration. Guarded by {@code this}. */
  private final Set<Cf> pausedCfs = EnumSet.noneOf(Cf.class);

  LiveOptions(
      RocksDB database, ColumnFamilyHandle[] cfHandles, RocksOptions options, RocksConfig initial) {
    this.database = database;
    this.cfHandles = cfHandles;
    this.options = options;
    this.current = initial;
  }

  RocksConfig current() {
    return current;
  }

  long maxMemtableBytes() {
    return Stream.of(Cf.values())
        .mapToLong(cf -> current.of(cf).writeBufferSizeBytes())
        .max()
        .orElseThrow();
  }

  /** Applies a new configuration, leaving unchanged options alone. */
  synchronized void change(RocksConfig newConfig) throws RocksDBException {
    RocksConfig oldConfig = current;
    if (newConfig.blockCacheBytes() != oldConfig.blockCacheBytes()) {
      BlockCacheCalls.setCapacity(options.blockCache(), newConfig.blockCacheBytes());
    }
    if (newConfig.rateBytesPerSecond() != oldConfig.rateBytesPerSecond()) {
      options.writeRate().configure(newConfig.rateBytesPerSecond());
    }
    changeDbOptions(oldConfig, newConfig);
    for (Cf cf : Cf.values()) {
      changeCfOptions(cf, oldConfig.of(cf), newConfig.of(cf));
    }
    current = newConfig;
  }

  /** Disables or re-enables the write stalls that wait for compactions. */
  synchronized void allowBacklog(boolean allowed) {
    if (allowed == backlogAllowed) {
      return;
    }
    backlogAllowed = allowed;
    for (Cf cf : Cf.values()) {
      apply(cf, withStallThresholds(MutableColumnFamilyOptions.builder(), current.of(cf), allowed));
    }
  }

  /** Pauses the automatic compactions of these CFs, and resumes those of the others. */
  synchronized void pauseCompactions(Set<Cf> cfs) {
    for (Cf cf : Cf.values()) {
      boolean changed = cfs.contains(cf) ? pausedCfs.add(cf) : pausedCfs.remove(cf);
      if (changed) {
        apply(
            cf,
            MutableColumnFamilyOptions.builder()
                .setDisableAutoCompactions(isCompactionOff(cf, current.of(cf))));
      }
    }
  }

  private boolean isCompactionOff(Cf cf, CfConfig config) {
    return pausedCfs.contains(cf) || config.disableAutoCompactions();
  }

  private void apply(Cf cf, MutableColumnFamilyOptionsBuilder changes) {
    try {
      database.setOptions(cfHandles[cf.ordinal()], changes.build());
    } catch (RocksDBException e) {
      // The change is in effect even if RocksDB fails to write its OPTIONS file.
      LOG.warn("failed to save an option change [cf={}]", cf, e);
    }
  }

  private static MutableColumnFamilyOptionsBuilder withStallThresholds(
      MutableColumnFamilyOptionsBuilder changes, CfConfig config, boolean disabled) {
    return changes
        .setLevel0SlowdownWritesTrigger(
            disabled ? Integer.MAX_VALUE : config.level0SlowdownTrigger())
        .setLevel0StopWritesTrigger(disabled ? Integer.MAX_VALUE : config.level0StopTrigger())
        .setSoftPendingCompactionBytesLimit(disabled ? 0 : config.softPendingCompactionBytes())
        .setHardPendingCompactionBytesLimit(disabled ? 0 : config.hardPendingCompactionBytes());
  }

  private void changeDbOptions(RocksConfig oldConfig, RocksConfig newConfig)
      throws RocksDBException {
    MutableDBOptions.MutableDBOptionsBuilder changes = MutableDBOptions.builder();
    boolean changed = false;
    if (newConfig.maxBackgroundJobs() != oldConfig.maxBackgroundJobs()) {
      changes.setMaxBackgroundJobs(newConfig.maxBackgroundJobs());
      changed = true;
    }
    if (newConfig.maxOpenFiles() != oldConfig.maxOpenFiles()) {
      changes.setMaxOpenFiles(OpenFiles.clampToProcessLimit(newConfig.maxOpenFiles()));
      changed = true;
    }
    if (newConfig.bytesPerSync() != oldConfig.bytesPerSync()) {
      changes.setBytesPerSync(newConfig.bytesPerSync());
      changed = true;
    }
    if (newConfig.walBytesPerSync() != oldConfig.walBytesPerSync()) {
      changes.setWalBytesPerSync(newConfig.walBytesPerSync());
      changed = true;
    }
    if (newConfig.compactionReadaheadBytes() != oldConfig.compactionReadaheadBytes()) {
      changes.setCompactionReadaheadSize(newConfig.compactionReadaheadBytes());
      changed = true;
    }
    if (newConfig.writeBlockBytes() != oldConfig.writeBlockBytes()) {
      changes.setWritableFileMaxBufferSize(newConfig.writeBlockBytes());
      changed = true;
    }
    if (newConfig.maxTotalWalBytes() != oldConfig.maxTotalWalBytes()) {
      changes.setMaxTotalWalSize(newConfig.maxTotalWalBytes());
      changed = true;
    }
    if (changed) {
      database.setDBOptions(changes.build());
    }
  }

  private void changeCfOptions(Cf cf, CfConfig oldConfig, CfConfig newConfig)
      throws RocksDBException {
    if (newConfig.equals(oldConfig)) {
      return;
    }
    MutableColumnFamilyOptionsBuilder changes =
        MutableColumnFamilyOptions.parse(LEVEL_MULTIPLIER + newConfig.levelMultiplier())
            .setWriteBufferSize(newConfig.writeBufferSizeBytes())
            .setMaxWriteBufferNumber(newConfig.maxWriteBufferNumber())
            .setMaxBytesForLevelBase(newConfig.maxBytesForLevelBase())
            .setTargetFileSizeBase(newConfig.targetFileSizeBase())
            .setLevel0FileNumCompactionTrigger(newConfig.level0CompactionTrigger())
            .setMaxCompactionBytes(newConfig.maxCompactionBytes())
            .setDisableAutoCompactions(isCompactionOff(cf, newConfig));
    withStallThresholds(changes, newConfig, backlogAllowed);
    TitanConfig titan = newConfig.titan();
    if (!titan.equals(oldConfig.titan())) {
      changes
          .setEnableBlobFiles(titan.enabled())
          .setMinBlobSize(titan.minBlobSizeBytes())
          .setBlobFileSize(titan.blobFileSizeBytes())
          .setEnableBlobGarbageCollection(true)
          .setBlobGarbageCollectionForceThreshold(titan.discardableRatio());
    }
    database.setOptions(cfHandles[cf.ordinal()], changes.build());
  }

  /**
   * Whether the default or write CF has more than twice the L0 files that trigger its compaction. A
   * CF with automatic compactions disabled does not count.
   */
  boolean isLevel0Backlogged() throws RocksDBException {
    for (Cf cf : List.of(Cf.DEFAULT, Cf.WRITE)) {
      CfConfig config = current().of(cf);
      String files = database.getProperty(cfHandles[cf.ordinal()], "rocksdb.num-files-at-level0");
      if (!config.disableAutoCompactions()
          && Long.parseLong(files) > 2L * config.level0CompactionTrigger()) {
        return true;
      }
    }
    return false;
  }
}
