package io.rutile.engine.rocks;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionCost;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineDiskUsage;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.EngineStatistics;
import io.rutile.engine.api.FileIntegrity;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.api.SparseRange;
import io.rutile.engine.api.SstCompression;
import io.rutile.engine.api.SstReader;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.crypt.EncryptedFiles;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.ffi.CorruptionReports;
import io.rutile.engine.rocks.ffi.NativeObjects;
import io.rutile.engine.rocks.ffi.PerfContext;
import io.rutile.engine.rocks.ffi.RocksErrors;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import io.rutile.engine.rocks.scan.BlockReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Snapshot;

/**
 * The KV engine, implemented on RocksDB.
 *
 * <p>Using a native object after it is freed crashes the process, so every use passes a {@link
 * UseGate}: the engine's for its own calls, and the object's own for snapshots, cursors and SST
 * files. Closing the engine closes its gate, waits for calls in flight, closes every object that is
 * still open (each waits for its own users), and only then frees the CFs, the database and the
 * options. Later calls fail with a typed error.
 *
 * <p>A write batch is one array in RocksDB's own format ({@link EncodedBatch}), so a write is one
 * native call. RocksDB group-commits concurrent synced writes: the first writer writes the WAL for
 * all that are waiting. Range deletions are rewritten so that they do not slow down reads ({@link
 * RangeDeletions}).
 *
 * <p>While the disk is full, writes fail with an error of kind NO_SPACE and reads are still served;
 * see {@link WriteGuard}.
 */
public final class RocksKvEngine implements KvEngine {
  private static final int GATE_STRIPES = 16;

  private final String name;
  private final RocksOptions options;
  private final DataFiles files;
  private final RocksDB database;
  private final ColumnFamilyHandle[] cfHandles;
  private final UseGate gate;
  private final RocksCalls calls;
  private final Set<NativeChild> children = ConcurrentHashMap.newKeySet();
  private final PointReads pointReads = new PointReads(null);
  private final KeyLookups lookups;
  private final WriteGuard writeGuard;
  private final WalArchive archive;
  private final RocksMetrics metrics;
  private final RangeEstimates estimates;
  private final DeletedSpace deletedSpace;
  private final LiveOptions liveOptions;
  private final BlobGarbage blobGarbage;
  private final BlockReader blockReader;
  private final IdleMemtables idleMemtables;
  private final RocksIntegrity integrity;
  private final ReadWriteLock ingestLock = new ReentrantReadWriteLock();
  private final AtomicLong changes = new AtomicLong();
  private volatile boolean level0Backlogged;

  private RocksKvEngine(
      Path path,
      RocksOptions options,
      DataFiles files,
      RocksConfig config,
      RocksOpener.OpenedDatabase opened,
      Clock clock) {
    this.name = path.toString();
    this.options = options;
    this.files = files;
    this.database = opened.database();
    this.cfHandles = opened.cfHandles();
    this.lookups = new KeyLookups(name, database, cfHandles);
    this.gate = new UseGate("the engine in " + path, GATE_STRIPES);
    this.liveOptions = new LiveOptions(database, cfHandles, options, config);
    SstCatalog catalog = new SstCatalog(path, database, options::forFiles);
    this.integrity =
        new RocksIntegrity(
            new RocksIntegrity.Dependencies(
                path, database, cfHandles, gate, options::forFiles, liveOptions),
            catalog);
    this.calls = new RocksCalls(name, gate, integrity::onWriteStall);
    this.metrics = new RocksMetrics(database, cfHandles, options);
    this.estimates = new RangeEstimates(database, metrics, catalog);
    this.deletedSpace = new DeletedSpace(catalog, cfHandles, estimates);
    this.blobGarbage = new BlobGarbage(database, cfHandles);
    this.writeGuard = new WriteGuard(path, database, calls, options, liveOptions, clock);
    this.archive = new WalArchive(path);
    this.idleMemtables = new IdleMemtables(database, cfHandles, config.maxTotalWalBytes());
    Map<Cf, ColumnFamilyHandle> scannedCfs =
        Map.of(Cf.DEFAULT, cfHandle(Cf.DEFAULT), Cf.WRITE, cfHandle(Cf.WRITE));
    this.blockReader =
        new BlockReader(
            new BlockReader.Dependencies(
                path,
                database,
                catalog,
                scannedCfs,
                options.blockCache(),
                options::forFiles,
                files));
    blockReader.setEnabled(config.blockReader());
    options.walSync().onOpened(database);
    CorruptionReports.addListener(integrity);
  }

  /**
   * Opens the engine in that directory, creating it if necessary.
   *
   * @throws EngineException of kind LOCKED if it is in use, INVALID_ARGUMENT if it is not a Rutile
   *     engine, or CORRUPTION naming the corrupt file
   */
  public static RocksKvEngine open(Path path, RocksConfig config) {
    return open(path, config, Map.of(), null);
  }

  public static RocksKvEngine open(Path path, RocksConfig config, CompactionFilter writeFilter) {
    return open(path, config, Map.of(Cf.WRITE, writeFilter), null);
  }

  /**
   * Like {@link #open(Path, RocksConfig)}, with compaction filters and encryption.
   *
   * @param filters the compaction filters, for the column families that have one
   * @param keys the encryption keys; null for unencrypted files
   */
  public static RocksKvEngine open(
      Path path, RocksConfig config, Map<Cf, CompactionFilter> filters, @Nullable FileKeys keys) {
    return open(path, config, filters, keys, Clock.system());
  }

  static RocksKvEngine open(
      Path path,
      RocksConfig config,
      Map<Cf, CompactionFilter> filters,
      @Nullable FileKeys keys,
      Clock clock) {
    RocksLibrary.load();
    DataFiles files = keys == null ? DataFiles.PLAIN : new EncryptedFiles(keys);
    RocksOptions options = new RocksOptions(path, config, filters, keys, files);
    RocksKvEngine engine;
    try {
      RocksOpener.OpenedDatabase opened = RocksOpener.open(path, options, keys);
      engine = new RocksKvEngine(path, options, files, config, opened, clock);
    } catch (RuntimeException e) {
      options.close();
      throw e;
    }
    engine.maintain();
    return engine;
  }

  @Override
  public byte @Nullable [] get(Cf cf, byte[] key) {
    int slot = gate.enter();
    try {
      return lookups.read(cf, pointReads, key);
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    int slot = gate.enter();
    try {
      return lookups.readAll(cf, pointReads, keys);
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions callOptions) {
    return open(cf, lower, upper, callOptions, null);
  }

  @Override
  public InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions callOptions) {
    return BlockReader.iteratorOnly(open(cf, lower, upper, callOptions, null));
  }

  @Override
  public EngineSnapshot snapshot() {
    int slot = gate.enter();
    try {
      return register(new RocksSnapshot(this, database.getSnapshot()));
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public long changeCount() {
    return changes.get();
  }

  @Override
  public WriteBatch newWriteBatch() {
    return new EncodedBatch();
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    EncodedBatch encoded = EncodedBatch.of(batch);
    if (!encoded.hasRangeDeletes()) {
      apply(encoded, sync);
      return;
    }
    List<DeletedSpace.Span> ranges = new ArrayList<>();
    EncodedBatch rewritten =
        RangeDeletions.rewrite(this, encoded, liveOptions.current().pointDeletesMax(), ranges::add);
    blockReader.writeRangeDeletions(rewritten, () -> apply(rewritten, sync));
    ranges.forEach(deletedSpace::onRangeDeleted);
  }

  private void apply(EncodedBatch batch, boolean sync) {
    if (batch.count() == 0) {
      if (sync) {
        sync();
      }
      return;
    }
    try {
      writeGuard.write(batch.encoded(), sync);
      idleMemtables.onWrite(batch.sizeBytes());
    } finally {
      changes.incrementAndGet();
    }
  }

  @Override
  public void sync() {
    writeGuard.sync();
  }

  @Override
  public void flush() {
    for (Cf cf : Cf.values()) {
      flush(cf);
    }
  }

  void flush(Cf cf) {
    writeGuard.flush(
        "flush failed",
        () -> {
          try (FlushOptions callOptions =
              new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
            database.flush(callOptions, cfHandle(cf));
          }
        });
  }

  @Override
  public void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost) {
    writeGuard.flush(
        "compaction failed",
        () -> {
          try (CompactRangeOptions callOptions = new CompactRangeOptions()) {
            callOptions.setExclusiveManualCompaction(false);
            if (bottommost) {
              // Skips the files that this compaction has just written to the last level.
              callOptions.setBottommostLevelCompaction(
                  CompactRangeOptions.BottommostLevelCompaction.kForceOptimized);
            }
            database.compactRange(cfHandle(cf), start, RangeEstimates.bound(end), callOptions);
          }
          blobGarbage.updateAgeCutoff(liveOptions.current());
        });
  }

  @Override
  public Optional<SparseRange> findDeletedSpace() {
    calls.run(
        "failed to look for garbage in blob files",
        () -> blobGarbage.updateAgeCutoff(liveOptions.current()));
    return calls
        .get("failed to look for deleted data", deletedSpace::nextRange)
        .filter(range -> !liveOptions.current().of(range.cf()).disableAutoCompactions());
  }

  @Override
  public void paceCompactions(long bytesPerSecond) {
    calls.run(
        "failed to pace compactions",
        () -> {
          boolean urgent =
              bytesPerSecond == 0
                  || level0Backlogged
                  || database.getLongProperty("rocksdb.num-running-flushes") > 0;
          options.writeRate().setPace(urgent ? 0 : bytesPerSecond);
        });
  }

  @Override
  public CompactionCost compactionCost(Cf cf, byte[] start, byte[] end) {
    return calls.get(
        "failed to estimate a compaction", () -> estimates.cost(cfHandle(cf), start, end));
  }

  @Override
  public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
    List<byte[]> range = List.of(start, RangeEstimates.bound(end));
    try {
      calls.run(
          "failed to delete files in range",
          () -> database.deleteFilesInRanges(cfHandle(cf), range, false));
    } finally {
      changes.incrementAndGet();
    }
  }

  @Override
  public SstWriter newSstWriter(Cf cf, Path file, SstCompression compression) {
    int slot = gate.enter();
    try {
      return register(
          new RocksSstWriter(this, options.database(), options.cfOptions(cf), file, compression));
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public SstReader openSst(Path file) {
    int slot = gate.enter();
    try {
      return register(new RocksSstReader(this, options.forFiles(), file));
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public DataFiles files() {
    return files;
  }

  @Override
  public void ingest(Cf cf, KeyRange range, List<Path> files, boolean move) {
    if (files.isEmpty()) {
      return;
    }
    List<String> names = files.stream().map(Path::toString).toList();
    ingestLock.writeLock().lock();
    try {
      blockReader.ingest(() -> ingestFiles(cf, names, move));
    } finally {
      changes.incrementAndGet();
      ingestLock.writeLock().unlock();
    }
  }

  private void ingestFiles(Cf cf, List<String> names, boolean move) {
    Ingest ingest = new Ingest(database, cfHandle(cf), names, move);
    writeGuard.flush(
        "failed to ingest SST files " + names,
        () -> {
          ingest.run();
          options.manifest().advance();
        });
  }

  @Override
  public void runWithIngestBlocked(Runnable work) {
    ingestLock.readLock().lock();
    try {
      work.run();
    } finally {
      ingestLock.readLock().unlock();
    }
  }

  @Override
  public long approximateSize(Cf cf, byte[] start, byte[] end) {
    return calls.get(
        "failed to get approximate size", () -> estimates.bytes(cf, cfHandle(cf), start, end));
  }

  /** Entries of [start, end) in memtables, by RocksDB's estimate. */
  long keysInMemory(Cf cf, byte[] start, byte[] end) {
    return calls.get(
        "failed to get memtable keys", () -> estimates.keysInMemory(cfHandle(cf), start, end));
  }

  @Override
  public long approximateKeys(Cf cf, byte[] start, byte[] end) {
    return calls.get(
        "failed to get approximate keys", () -> estimates.keys(cfHandle(cf), start, end));
  }

  /**
   * Turns the block reader on or off, and applies the options that RocksDB can change while it is
   * open: sizes, triggers, rates and the block cache. Other options are ignored.
   */
  public synchronized void configure(RocksConfig newConfig) {
    calls.run(
        "failed to change options",
        () -> {
          blockReader.setEnabled(newConfig.blockReader());
          liveOptions.change(newConfig);
        });
  }

  @Override
  public ReadCounters readCounters() {
    return PerfContext.readCounters();
  }

  @Override
  public void maintain() {
    if (writeGuard.hasSpaceToFlush()) {
      calls.run("failed to read memtable properties", idleMemtables::check);
    }
    level0Backlogged = calls.get("failed to adjust the write stalls", integrity::updateWriteStalls);
    calls.run("failed to delete old WAL files", archive::deleteArchivedFiles);
  }

  @Override
  public boolean isLevel0Backlogged() {
    return level0Backlogged;
  }

  @Override
  public EngineStatistics statistics() {
    calls.run("failed to trim the block reader", blockReader::trim);
    return calls.get("failed to read statistics", metrics::read);
  }

  @Override
  public EngineStatistics basicStatistics() {
    return calls.get("failed to read statistics", metrics::readBacklog);
  }

  @Override
  public FileIntegrity integrity() {
    return integrity;
  }

  @Override
  public EngineDiskUsage diskUsage() {
    calls.run("failed to trim the block reader", blockReader::trim);
    return calls.get("failed to read disk usage", metrics::readDiskUsage);
  }

  @Override
  public void close() {
    if (!gate.close()) {
      return;
    }
    while (!children.isEmpty()) {
      children.forEach(NativeChild::close);
    }
    NativeObjects.closeAll(List.of(blockReader, pointReads, writeGuard));
    CorruptionReports.removeListener(integrity);
    List<LiveFileMetaData> filesToDrop = integrity.listFilesToDrop();
    NativeObjects.closeAll(List.of(cfHandles));
    try {
      database.closeE();
      archive.remove();
      integrity.remove(filesToDrop, files);
    } catch (RocksDBException e) {
      throw RocksErrors.translate(name + ": failed to close the engine cleanly", e);
    } finally {
      database.close();
      options.close();
    }
  }

  long blockCacheCapacity() throws RocksDBException {
    return database.getLongProperty("rocksdb.block-cache-capacity");
  }

  /** Native objects handed out and not yet closed: snapshots, cursors, SST readers and writers. */
  public int openHandles() {
    return children.size();
  }

  /** The directory, for messages. */
  String name() {
    return name;
  }

  void unregister(NativeChild child) {
    children.remove(child);
  }

  /**
   * Registers a native object, so that it is closed with the engine. The caller must have entered
   * the gate of the engine or of another registered object.
   */
  <T extends NativeChild> T register(T child) {
    children.add(child);
    return child;
  }

  /** Called by a snapshot that is being freed, while the database is open. */
  void release(Snapshot snapshot) {
    database.releaseSnapshot(snapshot);
    snapshot.close();
  }

  KeyLookups lookups() {
    return lookups;
  }

  /** Opens a cursor on the current state or on a snapshot that the caller holds open. */
  RocksCursor open(
      Cf cf, byte[] lower, byte[] upper, ReadOptions callOptions, @Nullable Snapshot snapshot) {
    return open(cf, lower, upper, callOptions, snapshot, CursorOptions.Kind.RANGE);
  }

  RocksCursor open(
      Cf cf,
      byte[] lower,
      byte[] upper,
      ReadOptions callOptions,
      @Nullable Snapshot snapshot,
      CursorOptions.Kind kind) {
    int slot = gate.enter();
    try {
      CursorOptions options = new CursorOptions(lower, upper, callOptions, snapshot, kind);
      RocksIterator iterator = database.newIterator(cfHandle(cf), options.readOptions());
      return register(new RocksCursor(this, iterator, options));
    } finally {
      gate.exit(slot);
    }
  }

  BlockReader blockReader() {
    return blockReader;
  }

  private ColumnFamilyHandle cfHandle(Cf cf) {
    return cfHandles[cf.ordinal()];
  }
}
