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
 * Changes the options that RocksDB accepts while it is open. The rest of a {@link RocksConfig}
 * takes effect at the next start. Called within the engine's gate. Thread-safe.
 */
final class LiveOptions {
  private static final Logger LOG = LoggerFactory.getLogger(LiveOptions.class);

  /** Set as text, since RocksJava rejects the value from its own setter. */
  private static final String LEVEL_MULTIPLIER = "max_bytes_for_level_multiplier=";

  private final RocksDB database;
  private final ColumnFamilyHandle[] families;
  private final RocksOptions options;
  private volatile RocksConfig current;

  /** Guarded by {@code this}. */
  private boolean backlogAllowed;

  /**
   * The CFs whose compactions stay off regardless of the configuration. Guarded by {@code this}.
   */
  private final Set<Cf> paused = EnumSet.noneOf(Cf.class);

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

  long maxMemtableBytes() {
    return Stream.of(Cf.values())
        .mapToLong(cf -> current.of(cf).writeBufferSizeBytes())
        .max()
        .orElseThrow();
  }

  /** Applies a new configuration, leaving unchanged options alone. */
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

  /** Disables or re-enables the write stalls that wait for compactions. */
  synchronized void allowBacklog(boolean allowed) {
    if (allowed == backlogAllowed) {
      return;
    }
    backlogAllowed = allowed;
    for (Cf cf : Cf.values()) {
      apply(cf, withStalls(MutableColumnFamilyOptions.builder(), current.of(cf), allowed));
    }
  }

  /** Pauses the automatic compactions of these column families, and resumes those of the others. */
  synchronized void pauseCompactions(Set<Cf> wanted) {
    for (Cf cf : Cf.values()) {
      boolean changed = wanted.contains(cf) ? paused.add(cf) : paused.remove(cf);
      if (changed) {
        apply(
            cf,
            MutableColumnFamilyOptions.builder()
                .setDisableAutoCompactions(isCompactionOff(cf, current.of(cf))));
      }
    }
  }

  private boolean isCompactionOff(Cf cf, CfConfig config) {
    return paused.contains(cf) || config.disableAutoCompactions();
  }

  private void apply(Cf cf, MutableColumnFamilyOptionsBuilder changes) {
    try {
      database.setOptions(families[cf.ordinal()], changes.build());
    } catch (RocksDBException e) {
      // The change is in effect even if RocksDB fails to write its OPTIONS file.
      LOG.warn("failed to save an option change [cf={}]", cf, e);
    }
  }

  private static MutableColumnFamilyOptionsBuilder withStalls(
      MutableColumnFamilyOptionsBuilder changes, CfConfig config, boolean off) {
    return changes
        .setLevel0SlowdownWritesTrigger(off ? Integer.MAX_VALUE : config.level0SlowdownTrigger())
        .setLevel0StopWritesTrigger(off ? Integer.MAX_VALUE : config.level0StopTrigger())
        .setSoftPendingCompactionBytesLimit(off ? 0 : config.softPendingCompactionBytes())
        .setHardPendingCompactionBytesLimit(off ? 0 : config.hardPendingCompactionBytes());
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
    MutableColumnFamilyOptionsBuilder changes =
        MutableColumnFamilyOptions.parse(LEVEL_MULTIPLIER + to.levelMultiplier())
            .setWriteBufferSize(to.writeBufferSizeBytes())
            .setMaxWriteBufferNumber(to.maxWriteBufferNumber())
            .setMaxBytesForLevelBase(to.maxBytesForLevelBase())
            .setTargetFileSizeBase(to.targetFileSizeBase())
            .setLevel0FileNumCompactionTrigger(to.level0CompactionTrigger())
            .setMaxCompactionBytes(to.maxCompactionBytes())
            .setDisableAutoCompactions(isCompactionOff(cf, to));
    withStalls(changes, to, backlogAllowed);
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

  /** Whether a column family has more than twice the L0 files that trigger its compaction. */
  boolean isLevel0Backlogged() throws RocksDBException {
    for (Cf cf : List.of(Cf.DEFAULT, Cf.WRITE)) {
      CfConfig config = current().of(cf);
      String files = database.getProperty(families[cf.ordinal()], "rocksdb.num-files-at-level0");
      if (!config.disableAutoCompactions()
          && Long.parseLong(files) > 2L * config.level0CompactionTrigger()) {
        return true;
      }
    }
    return false;
  }
}
