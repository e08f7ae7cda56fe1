package io.rutile.engine.rocks;

import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionCost;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.DiskUse;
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
  private final ColumnFamilyHandle[] families;
  private final UseGate gate;
  private final RocksCalls calls;
  private final Set<NativeChild> children = ConcurrentHashMap.newKeySet();
  private final PointReads pointReads = new PointReads(null);
  private final KeyLookups lookups;
  private final WriteGuard writes;
  private final WalArchive archive;
  private final RocksMetrics metrics;
  private final RangeEstimates estimates;
  private final DeletedSpace deleted;
  private final LiveOptions live;
  private final BlobGarbage blobs;
  private final BlockReader blocks;
  private final IdleMemtables idleMemtables;
  private final RocksIntegrity integrity;
  private final ReadWriteLock ingestions = new ReentrantReadWriteLock();
  private final AtomicLong changes = new AtomicLong();
  private volatile boolean level0Backlogged;

  private RocksKvEngine(
      Path path,
      RocksOptions options,
      DataFiles files,
      RocksConfig config,
      RocksOpener.Opened opened,
      Clock clock) {
    this.name = path.toString();
    this.options = options;
    this.files = files;
    this.database = opened.database();
    this.families = opened.families();
    this.lookups = new KeyLookups(name, database, families);
    this.gate = new UseGate("the engine in " + path, GATE_STRIPES);
    this.live = new LiveOptions(database, families, options, config);
    SstCatalog catalog = new SstCatalog(path, database, options::forFiles);
    this.integrity =
        new RocksIntegrity(
            new RocksIntegrity.Source(path, database, families, gate, options::forFiles, live),
            catalog);
    this.calls = new RocksCalls(name, gate, integrity::onWriteStall);
    this.metrics = new RocksMetrics(database, families, options);
    this.estimates = new RangeEstimates(database, metrics, catalog);
    this.deleted = new DeletedSpace(catalog, families, estimates);
    this.blobs = new BlobGarbage(database, families);
    this.writes = new WriteGuard(path, database, calls, options, live, clock);
    this.archive = new WalArchive(path);
    this.idleMemtables = new IdleMemtables(database, families, config.maxTotalWalBytes());
    Map<Cf, ColumnFamilyHandle> scanned =
        Map.of(Cf.DEFAULT, family(Cf.DEFAULT), Cf.WRITE, family(Cf.WRITE));
    this.blocks =
        new BlockReader(
            new BlockReader.Source(
                path, database, catalog, scanned, options.blockCache(), options::forFiles, files));
    blocks.setEnabled(config.blockReader());
    options.walSync().onOpened(database);
    CorruptionReports.add(integrity);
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

  /** Opens the engine with a compaction filter for the write CF. */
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
      RocksOpener.Opened opened = RocksOpener.open(path, options, keys);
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
  public InPlaceCursor inPlace(Cf cf, byte[] lower, byte[] upper, ReadOptions callOptions) {
    return BlockReader.iteratorOnly(open(cf, lower, upper, callOptions, null));
  }

  @Override
  public EngineSnapshot snapshot() {
    int slot = gate.enter();
    try {
      return adopt(new RocksSnapshot(this, database.getSnapshot()));
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public long changes() {
    return changes.get();
  }

  @Override
  public WriteBatch newWriteBatch() {
    return new EncodedBatch();
  }

  @Override
  public void write(WriteBatch batch, boolean sync) {
    EncodedBatch encoded = EncodedBatch.of(batch);
    if (!encoded.deletesRanges()) {
      apply(encoded, sync);
      return;
    }
    List<DeletedSpace.Span> ranges = new ArrayList<>();
    EncodedBatch resolved =
        RangeDeletions.resolve(this, encoded, live.current().pointDeletesMax(), ranges::add);
    blocks.writeRangeDeletions(resolved, () -> apply(resolved, sync));
    ranges.forEach(deleted::onRangeDeleted);
  }

  private void apply(EncodedBatch batch, boolean sync) {
    if (batch.count() == 0) {
      if (sync) {
        sync();
      }
      return;
    }
    try {
      writes.write(batch.encoded(), sync);
      idleMemtables.onWrite(batch.sizeBytes());
    } finally {
      changes.incrementAndGet();
    }
  }

  @Override
  public void sync() {
    writes.sync();
  }

  @Override
  public void flush() {
    for (Cf cf : Cf.values()) {
      flush(cf);
    }
  }

  void flush(Cf cf) {
    writes.flush(
        "flush failed",
        () -> {
          try (FlushOptions callOptions =
              new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
            database.flush(callOptions, family(cf));
          }
        });
  }

  @Override
  public void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost) {
    writes.flush(
        "compaction failed",
        () -> {
          try (CompactRangeOptions callOptions = new CompactRangeOptions()) {
            callOptions.setExclusiveManualCompaction(false);
            if (bottommost) {
              // Skips the files that this compaction has just written to the last level.
              callOptions.setBottommostLevelCompaction(
                  CompactRangeOptions.BottommostLevelCompaction.kForceOptimized);
            }
            database.compactRange(family(cf), start, RangeEstimates.bound(end), callOptions);
          }
          blobs.review(live.current());
        });
  }

  @Override
  public Optional<SparseRange> findDeletedSpace() {
    calls.run("failed to look for garbage in blob files", () -> blobs.review(live.current()));
    return calls
        .get("failed to look for deleted data", deleted::worst)
        .filter(worst -> !live.current().of(worst.cf()).disableAutoCompactions());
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
        "failed to estimate a compaction", () -> estimates.cost(family(cf), start, end));
  }

  @Override
  public void deleteFilesInRange(Cf cf, byte[] start, byte[] end) {
    List<byte[]> range = List.of(start, RangeEstimates.bound(end));
    try {
      calls.run(
          "failed to delete files in range",
          () -> database.deleteFilesInRanges(family(cf), range, false));
    } finally {
      changes.incrementAndGet();
    }
  }

  @Override
  public SstWriter newSstWriter(Cf cf, Path file, SstCompression compression) {
    int slot = gate.enter();
    try {
      return adopt(
          new RocksSstWriter(this, options.database(), options.family(cf), file, compression));
    } finally {
      gate.exit(slot);
    }
  }

  @Override
  public SstReader openSst(Path file) {
    int slot = gate.enter();
    try {
      return adopt(new RocksSstReader(this, options.forFiles(), file));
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
    ingestions.writeLock().lock();
    try {
      blocks.ingest(() -> ingestFiles(cf, names, move));
    } finally {
      changes.incrementAndGet();
      ingestions.writeLock().unlock();
    }
  }

  private void ingestFiles(Cf cf, List<String> names, boolean move) {
    Ingest ingest = new Ingest(database, family(cf), names, move);
    writes.flush(
        "failed to ingest SST files " + names,
        () -> {
          ingest.run();
          options.manifest().advance();
        });
  }

  @Override
  public void betweenIngestions(Runnable work) {
    ingestions.readLock().lock();
    try {
      work.run();
    } finally {
      ingestions.readLock().unlock();
    }
  }

  @Override
  public long approximateSize(Cf cf, byte[] start, byte[] end) {
    return calls.get(
        "failed to get approximate size", () -> estimates.bytes(cf, family(cf), start, end));
  }

  /** Entries of [start, end) in memtables, by RocksDB's estimate. */
  long keysInMemory(Cf cf, byte[] start, byte[] end) {
    return calls.get(
        "failed to get memtable keys", () -> estimates.keysInMemory(family(cf), start, end));
  }

  @Override
  public long approximateKeys(Cf cf, byte[] start, byte[] end) {
    return calls.get(
        "failed to get approximate keys", () -> estimates.keys(family(cf), start, end));
  }

  /**
   * Applies the options that RocksDB can change while it is open: sizes, triggers, rates and the
   * block cache. Other options are ignored.
   */
  public synchronized void configure(RocksConfig changed) {
    calls.run(
        "failed to change options",
        () -> {
          blocks.setEnabled(changed.blockReader());
          live.change(changed);
        });
  }

  @Override
  public ReadCounters readCounters() {
    return PerfContext.readCounters();
  }

  @Override
  public void maintain() {
    if (writes.hasSpaceToFlush()) {
      calls.run("failed to read memtable properties", idleMemtables::check);
    }
    level0Backlogged = calls.get("failed to adjust the write stalls", integrity::adjustStalls);
    calls.run("failed to delete old WAL files", archive::empty);
  }

  @Override
  public boolean isLevel0Backlogged() {
    return level0Backlogged;
  }

  @Override
  public EngineStatistics statistics() {
    calls.run("failed to trim the block reader", blocks::trim);
    return calls.get("failed to read statistics", metrics::read);
  }

  @Override
  public EngineStatistics basicStatistics() {
    return calls.get("failed to read statistics", metrics::backlog);
  }

  @Override
  public FileIntegrity integrity() {
    return integrity;
  }

  @Override
  public DiskUse diskUse() {
    calls.run("failed to trim the block reader", blocks::trim);
    return calls.get("failed to read disk usage", metrics::diskUse);
  }

  @Override
  public void close() {
    if (!gate.close()) {
      return;
    }
    while (!children.isEmpty()) {
      children.forEach(NativeChild::close);
    }
    NativeObjects.closeAll(List.of(blocks, pointReads, writes));
    CorruptionReports.remove(integrity);
    List<LiveFileMetaData> abandoned = integrity.abandoned();
    NativeObjects.closeAll(List.of(families));
    try {
      database.closeE();
      archive.remove();
      integrity.remove(abandoned, files);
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

  void forget(NativeChild child) {
    children.remove(child);
  }

  /** Registers a new child object. Called within the engine's gate or a child's. */
  <T extends NativeChild> T adopt(T child) {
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
    return open(cf, lower, upper, callOptions, snapshot, CursorOptions.Use.RANGE);
  }

  RocksCursor open(
      Cf cf,
      byte[] lower,
      byte[] upper,
      ReadOptions callOptions,
      @Nullable Snapshot snapshot,
      CursorOptions.Use use) {
    int slot = gate.enter();
    try {
      CursorOptions options = new CursorOptions(lower, upper, callOptions, snapshot, use);
      RocksIterator iterator = database.newIterator(family(cf), options.reads());
      return adopt(new RocksCursor(this, iterator, options));
    } finally {
      gate.exit(slot);
    }
  }

  BlockReader blocks() {
    return blocks;
  }

  private ColumnFamilyHandle family(Cf cf) {
    return families[cf.ordinal()];
  }
}
