package io.rutile.engine.rocks.scan;

import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.batch.EncodedBatch;
import io.rutile.engine.handle.UseGate;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.ffi.LevelFiles;
import io.rutile.engine.rocks.ffi.NativeObjects;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.Cache;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;

/**
 * Starts scans that bypass RocksDB's iterator and read the cached blocks of a database directly.
 *
 * <p>A scan merges sorted runs: the memtables as of one point in time, and the SST files as listed
 * later. Data that was flushed or compacted in between is seen twice, but never missed. The scan
 * holds a snapshot, so compactions keep everything visible to it, except the versions that GC
 * drops.
 *
 * <p>Tombstones need special handling: the iterator of one run skips them, so the merge cannot see
 * that they delete keys in another run. Point tombstones are detected by {@link SkippedDeletions},
 * range tombstones by {@link RangeTombstones} and {@link SstFile}. No scan starts until {@link
 * SelfCheck} has passed.
 *
 * <p>Thread-safe.
 */
public final class BlockReader implements AutoCloseable {
  private static final int FORMAT_VERSION = 5;
  private static final int MAX_RUNS = Threshold.of(8);

  /** Starting a scan costs about as much as this many steps of the iterator. */
  private static final int SHORT_SCAN_ENTRIES = Threshold.of(128);

  private static final CompletableFuture<Boolean> DISABLED =
      CompletableFuture.completedFuture(false);

  /**
   * The database to read.
   *
   * @param cfs the CFs that may be read directly; scans of the others always use RocksDB's iterator
   * @param fileOptions creates options with the database's environment, which the reader frees
   */
  public record Dependencies(
      Path directory,
      RocksDB database,
      SstCatalog catalog,
      Map<Cf, ColumnFamilyHandle> cfs,
      Cache blockCache,
      Supplier<Options> fileOptions,
      DataFiles files) {}

  /** A snapshot and the gate that prevents its release while it is in use. */
  public record GuardedSnapshot(Snapshot snapshot, UseGate gate) {}

  private record CfState(ColumnFamilyHandle handle, RangeTombstones tombstones) {}

  private final RocksDB database;
  private final Map<Cf, CfState> cfs = new EnumMap<>(Cf.class);
  private final SstCatalog catalog;
  private final SstFileCache files;
  private final FileTimestamps timestamps;
  private final Supplier<CompletableFuture<Boolean>> selfCheck;
  private volatile CompletableFuture<Boolean> isUsable = DISABLED;

  /** Creates a disabled reader. Must be called before the first write to the opened database. */
  public BlockReader(Dependencies dependencies) {
    this(dependencies, SelfCheck::result);
  }

  BlockReader(Dependencies dependencies, Supplier<CompletableFuture<Boolean>> selfCheck) {
    this.database = dependencies.database();
    this.selfCheck = selfCheck;
    this.catalog = dependencies.catalog();
    dependencies
        .cfs()
        .forEach((cf, handle) ->
            cfs.put(cf, new CfState(handle, new RangeTombstones(cf, database, handle))));
    this.files = new SstFileCache(dependencies);
    this.timestamps = new FileTimestamps(catalog, files);
  }

  /** Sets the options that the reader depends on, in case RocksDB changes their defaults. */
  public static void pinOptions(ColumnFamilyOptions cfOptions, BlockBasedTableConfig table) {
    table.setFormatVersion(FORMAT_VERSION);
    table.setSeparateKeyValueInDataBlock(false);
    // Otherwise RocksDB's own reads would insert range tombstones into the memtable.
    cfOptions.setMinTombstonesForRangeConversion(0);
  }

  /** Turns the reader on or off for scans that start from now on. */
  public synchronized void setEnabled(boolean enabled) {
    if (enabled) {
      isUsable = selfCheck.get();
    } else {
      isUsable.join(); // The self-check uses RocksDB's threads, so it must not outlive the engine.
      isUsable = DISABLED;
    }
  }

  /** A cursor that always reads through the iterator. */
  public static InPlaceCursor iteratorOnly(GuardedIterator iterator) {
    return new NativeCursor(iterator, (_, _) -> null, null);
  }

  /**
   * Returns a cursor that switches from RocksDB's iterator to reading blocks directly when the scan
   * is long enough.
   *
   * @param iterator an iterator over the same column family, range and snapshot; the cursor closes
   *     it
   */
  public InPlaceCursor cursor(
      GuardedIterator iterator,
      GuardedSnapshot guarded,
      Cf cf,
      byte[] lower,
      byte[] upper,
      ReadOptions readOptions) {
    if (!cfs.containsKey(cf)) {
      return iteratorOnly(iterator);
    }
    NativeCursor.BlockScans blocks =
        (from, maxSkipped) -> {
          int slot = guarded.gate.tryEnter();
          if (slot < 0) {
            return null;
          }
          try {
            return scan(cf, from, upper, readOptions, guarded.snapshot, maxSkipped);
          } finally {
            guarded.gate.exit(slot);
          }
        };
    return new NativeCursor(
        iterator, blocks, readOptions.entries() > SHORT_SCAN_ENTRIES ? lower : null);
  }

  /**
   * Runs the write of a batch with range deletions. Every such write must come through here, and
   * each range deletion must be followed by a point deletion in the same column family.
   */
  public void writeRangeDeletions(EncodedBatch batch, Runnable write) {
    List<RangeTombstones.Tombstone> recorded = new ArrayList<>();
    cfs.values().forEach(state -> recorded.addAll(state.tombstones.record(batch)));
    try {
      write.run();
    } finally {
      recorded.forEach(RangeTombstones.Tombstone::markWritten);
    }
  }

  /** Runs an ingest. Every ingest must come through here. */
  public void ingest(Runnable ingest) {
    files.whileIngesting(ingest);
  }

  /**
   * Starts a scan of [lower, upper), or returns null if RocksDB's iterator must be used. The caller
   * must keep the snapshot open.
   *
   * @param upper the exclusive upper bound; empty for none
   * @param maxSkipped the maximum number of consecutive deleted or overwritten entries to skip
   *     before falling back to RocksDB's iterator
   */
  @Nullable MergingIterator scan(
      Cf cf,
      byte[] lower,
      byte[] upper,
      ReadOptions readOptions,
      Snapshot snapshot,
      int maxSkipped) {
    CfState state = cfs.get(cf);
    if (state == null || !isUsable.join() || state.tombstones.mayCover(lower, upper)) {
      return null;
    }
    List<SortedRun> runs = new ArrayList<>();
    List<AutoCloseable> resources = new ArrayList<>();
    try {
      MemtableIterator memtables =
          memtables(state.handle, lower, upper, snapshot, maxSkipped, resources);
      runs.add(memtables);
      memtables.seekToFirst();
      org.rocksdb.ReadOptions rocksReadOptions =
          new org.rocksdb.ReadOptions().setFillCache(readOptions.fillCache());
      resources.add(rocksReadOptions);
      rocksReadOptions.setMaxSkippableInternalKeys(maxSkipped);
      long sequence = snapshot.getSequenceNumber();
      for (LevelFiles level : catalog.levels(state.handle, lower, upper)) {
        for (List<String> overlapping : level.runs(lower, upper)) {
          List<String> names = timestamps.newerThan(readOptions.afterTs(), overlapping);
          if (names.isEmpty()) {
            continue;
          }
          if (runs.size() > MAX_RUNS) {
            throw new FallbackException("too many SST files to merge");
          }
          SstBlockIterator run =
              new SstBlockIterator(files, names, level.isUnordered(), rocksReadOptions, sequence);
          runs.add(run);
          run.seek(lower);
        }
      }
      return new MergingIterator(runs, upper, resources);
    } catch (RuntimeException e) {
      NativeObjects.closeAll(runs);
      NativeObjects.closeAll(resources);
      if (e instanceof FallbackException) {
        return null;
      }
      throw e;
    }
  }

  private MemtableIterator memtables(
      ColumnFamilyHandle cfHandle,
      byte[] lower,
      byte[] upper,
      Snapshot snapshot,
      int maxSkipped,
      List<AutoCloseable> resources) {
    org.rocksdb.ReadOptions rocksReadOptions = new org.rocksdb.ReadOptions();
    resources.add(rocksReadOptions);
    rocksReadOptions
        .setReadTier(ReadTier.MEMTABLE_TIER)
        .setTotalOrderSeek(true)
        .setSnapshot(snapshot);
    rocksReadOptions.setMaxSkippableInternalKeys(maxSkipped);
    Slice from = new Slice(lower);
    resources.add(from);
    rocksReadOptions.setIterateLowerBound(from);
    if (upper.length > 0) {
      Slice to = new Slice(upper);
      resources.add(to);
      rocksReadOptions.setIterateUpperBound(to);
    }
    return new MemtableIterator(database.newIterator(cfHandle, rocksReadOptions));
  }

  /** Closes files that the database has deleted, so that their disk space is freed. */
  public void trim() {
    files.trim();
  }

  /** Call only after all scans have finished. */
  @Override
  public void close() {
    setEnabled(false);
    files.close();
  }
}
