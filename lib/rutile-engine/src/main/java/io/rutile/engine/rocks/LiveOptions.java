package io.rutile.engine.rocks;

import io.rutile.engine.api.Cf;
import io.rutile.engine.rocks.ffi.BlockCacheCalls;
import java.util.List;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the options that RocksDB takes while it is open. The others of a {@link RocksConfig} have
 * their effect at the next start. Called within the engine's gate. Thread-safe.
 */
final class LiveOptions {
  private static final Logger LOG = LoggerFactory.getLogger(LiveOptions.class);

  /** As a text, since the library refuses the number from the method that is meant for it. */
  private static final String LEVEL_MULTIPLIER = "max_bytes_for_level_multiplier=";

  private final RocksDB database;
  private final ColumnFamilyHandle[] families;
  private final RocksOptions options;
  private volatile RocksConfig current;
  private volatile boolean bulk;

  LiveOptions(
      RocksDB database, ColumnFamilyHandle[] families, RocksOptions options, RocksConfig started) {
    this.database = database;
    this.families = families;
    this.options = options;
    this.current = started;
  }

  RocksConfig current() {
    return current;
  }

  /** Brings the engine to that configuration; what is as it was is not touched. */
  synchronized void change(RocksConfig to) throws RocksDBException {
    RocksConfig from = current;
    if (to.blockCacheBytes() != from.blockCacheBytes()) {
      BlockCacheCalls.setCapacity(options.blockCache(), to.blockCacheBytes());
    }
    if (to.rateBytesPerSecond() != from.rateBytesPerSecond()) {
      options.writeRate().configure(to.rateBytesPerSecond());
    }
    changeDatabase(from, to);
    for (Cf cf : Cf.values()) {
      changeFamily(cf, from.of(cf), to.of(cf));
    }
    current = to;
  }

  /**
   * Under a bulk load, long values gather in twice as many L0 files before they are merged into the
   * level below, which is then rewritten half as often. The load itself never reads them.
   */
  void setBulk(boolean loading) {
    if (loading == bulk) {
      return;
    }
    synchronized (this) {
      bulk = loading;
      int trigger = level0Trigger(Cf.DEFAULT, current.of(Cf.DEFAULT));
      try {
        database.setOptions(
            families[Cf.DEFAULT.ordinal()],
            MutableColumnFamilyOptions.builder()
                .setLevel0FileNumCompactionTrigger(trigger)
                .build());
      } catch (RocksDBException e) {
        // A full disk, most likely. The option has changed, but the OPTIONS file has not.
        LOG.atWarn().addKeyValue("err", e.getMessage()).log("failed to save the L0 trigger");
      }
    }
  }

  /** How far a bulk load has raised the L0 trigger. */
  int extraLevel0Files(Cf cf) {
    CfConfig config = current.of(cf);
    return level0Trigger(cf, config) - config.level0CompactionTrigger();
  }

  private int level0Trigger(Cf cf, CfConfig config) {
    int usual = config.level0CompactionTrigger();
    return bulk && cf == Cf.DEFAULT && usual <= config.level0SlowdownTrigger() / 4
        ? 2 * usual
        : usual;
  }

  private void changeDatabase(RocksConfig from, RocksConfig to) throws RocksDBException {
    MutableDBOptions.MutableDBOptionsBuilder changes = MutableDBOptions.builder();
    boolean changed = false;
    if (to.maxBackgroundJobs() != from.maxBackgroundJobs()) {
      changes.setMaxBackgroundJobs(to.maxBackgroundJobs());
      changed = true;
    }
    if (to.maxOpenFiles() != from.maxOpenFiles()) {
      changes.setMaxOpenFiles(OpenFiles.allowed(to.maxOpenFiles()));
      changed = true;
    }
    if (to.bytesPerSync() != from.bytesPerSync()) {
      changes.setBytesPerSync(to.bytesPerSync());
      changed = true;
    }
    if (to.walBytesPerSync() != from.walBytesPerSync()) {
      changes.setWalBytesPerSync(to.walBytesPerSync());
      changed = true;
    }
    if (to.compactionReadaheadBytes() != from.compactionReadaheadBytes()) {
      changes.setCompactionReadaheadSize(to.compactionReadaheadBytes());
      changed = true;
    }
    if (to.writeBlockBytes() != from.writeBlockBytes()) {
      changes.setWritableFileMaxBufferSize(to.writeBlockBytes());
      changed = true;
    }
    if (to.maxTotalWalBytes() != from.maxTotalWalBytes()) {
      changes.setMaxTotalWalSize(to.maxTotalWalBytes());
      changed = true;
    }
    if (changed) {
      database.setDBOptions(changes.build());
    }
  }

  private void changeFamily(Cf cf, CfConfig from, CfConfig to) throws RocksDBException {
    if (to.equals(from)) {
      return;
    }
    MutableColumnFamilyOptions.MutableColumnFamilyOptionsBuilder changes =
        MutableColumnFamilyOptions.parse(LEVEL_MULTIPLIER + to.levelMultiplier())
            .setWriteBufferSize(to.writeBufferSizeBytes())
            .setMaxWriteBufferNumber(to.maxWriteBufferNumber())
            .setMaxBytesForLevelBase(to.maxBytesForLevelBase())
            .setTargetFileSizeBase(to.targetFileSizeBase())
            .setLevel0FileNumCompactionTrigger(level0Trigger(cf, to))
            .setLevel0SlowdownWritesTrigger(to.level0SlowdownTrigger())
            .setLevel0StopWritesTrigger(to.level0StopTrigger())
            .setSoftPendingCompactionBytesLimit(to.softPendingCompactionBytes())
            .setHardPendingCompactionBytesLimit(to.hardPendingCompactionBytes())
            .setMaxCompactionBytes(to.maxCompactionBytes())
            .setDisableAutoCompactions(to.disableAutoCompactions());
    TitanConfig titan = to.titan();
    if (!titan.equals(from.titan())) {
      changes
          .setEnableBlobFiles(titan.enabled())
          .setMinBlobSize(titan.minBlobSizeBytes())
          .setBlobFileSize(titan.blobFileSizeBytes())
          .setEnableBlobGarbageCollection(true)
          .setBlobGarbageCollectionForceThreshold(titan.discardableRatio());
    }
    database.setOptions(families[cf.ordinal()], changes.build());
  }

  /** Whether a column family has gathered the L0 files for a second compaction. */
  boolean isLevel0Backlogged() throws RocksDBException {
    for (Cf cf : List.of(Cf.DEFAULT, Cf.WRITE)) {
      CfConfig config = current().of(cf);
      String files = database.getProperty(families[cf.ordinal()], "rocksdb.num-files-at-level0");
      if (!config.disableAutoCompactions()
          && Long.parseLong(files)
              > (long) level0Trigger(cf, config) + config.level0CompactionTrigger()) {
        return true;
      }
    }
    return false;
  }
}
