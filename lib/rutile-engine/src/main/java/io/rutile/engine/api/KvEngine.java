package io.rutile.engine.api;

import io.rutile.base.bytes.KeyRange;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A store's key-value engine: ordered keys in the column families of {@link Cf}. All methods are
 * thread-safe and may block on disk. Failures are thrown as {@link EngineException}.
 *
 * <p>Closing the engine also closes its snapshots, cursors and SST readers. Any later read or write
 * through them or the engine throws {@link EngineException} of kind CLOSED, and another {@code
 * close} does nothing.
 */
public interface KvEngine extends EngineReader, AutoCloseable {
  EngineSnapshot snapshot();

  /**
   * A counter that increases with every visible change to the data, after the change is readable
   * and before the call that made it returns. So a snapshot taken since the counter reached its
   * current value contains every acknowledged write. Records dropped by compactions or with a
   * corrupt file do not count.
   */
  long changeCount();

  WriteBatch newWriteBatch();

  /** The row cache, or null if there is none. */
  default @Nullable CachedRows cachedRows() {
    return null;
  }

  /**
   * Applies the batch atomically. With {@code sync}, it is durable when this returns. Otherwise a
   * crash may lose it and all later writes, until a sync covers it.
   */
  void write(WriteBatch batch, boolean sync);

  /** Makes everything written so far durable. */
  void sync();

  /** Flushes all memtables to SST files, which makes everything written so far durable. */
  void flush();

  /** Compacts [start, end) manually. Empty bounds mean the whole CF. */
  void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost);

  /**
   * Drops the SST files that are entirely within [start, end). Files that cross a bound, are in L0
   * or are being compacted are kept.
   */
  void deleteFilesInRange(Cf cf, byte[] start, byte[] end);

  /** Builds an SST file that {@link #ingest} accepts. */
  default SstWriter newSstWriter(Cf cf, Path file) {
    return newSstWriter(cf, file, SstCompression.CF_DEFAULT);
  }

  SstWriter newSstWriter(Cf cf, Path file, SstCompression compression);

  /** Opens an SST file made by {@link #newSstWriter} of the same kind of engine. */
  SstReader openSst(Path file);

  /** Reads and writes files in the form that {@link #openSst} and {@link #ingest} expect. */
  default DataFiles files() {
    return DataFiles.PLAIN;
  }

  /**
   * Ingests SST files atomically. With {@code move}, they are moved instead of copied.
   *
   * @param range a range that contains every key in the files; caches and indexes of keys outside
   *     it stay valid
   */
  void ingest(Cf cf, KeyRange range, List<Path> files, boolean move);

  /**
   * Whether compaction is so far behind that ingests should wait, because their files would pile up
   * in L0 and throttle all writes. Returns the state at the last {@link #maintain}, and never
   * blocks.
   */
  default boolean isLevel0Backlogged() {
    return false;
  }

  /**
   * Returns the range in which a compaction would free the most deleted data, or empty if no range
   * is worth compacting.
   */
  default Optional<SparseRange> findDeletedSpace() {
    return Optional.empty();
  }

  /**
   * Limits compaction throughput, unless the engine is falling behind; 0 for no limit. Must be
   * renewed every second.
   */
  default void paceCompactions(long bytesPerSecond) {
    // No compactions by default.
  }

  default CompactionCost compactionCost(Cf cf, byte[] start, byte[] end) {
    long bytes = approximateSize(cf, start, end);
    return new CompactionCost(bytes, bytes);
  }

  /**
   * Runs {@code work} with ingestion blocked, so that a Raft snapshot cannot replace the data
   * between its reads and its writes. This is for local changes that bypass replication. The work
   * must be short, since {@link #ingest} waits for it, and must not call {@link #ingest}.
   */
  void runWithIngestBlocked(Runnable work);

  /** Approximate uncompressed bytes of [start, end) in {@code cf}, memtables included. */
  long approximateSize(Cf cf, byte[] start, byte[] end);

  /** Approximate number of keys of [start, end) in {@code cf}. */
  long approximateKeys(Cf cf, byte[] start, byte[] end);

  EngineStatistics statistics();

  /**
   * The part of {@link #statistics} that flow control reads every second: the backlog of flushes
   * and compactions.
   */
  default EngineStatistics basicStatistics() {
    return statistics();
  }

  default FileIntegrity integrity() {
    return FileIntegrity.NONE;
  }

  /** Running totals for the calling thread. Cheap enough to read around every request. */
  default ReadCounters readCounters() {
    return ReadCounters.NONE;
  }

  /**
   * Does the periodic housekeeping that keeps reads fast. Call it about once a second, from a
   * thread that may block on disk.
   */
  default void maintain() {
    // Most engines need nothing.
  }

  /** The disk usage: a very cheap subset of {@link #statistics}. */
  default EngineDiskUsage diskUsage() {
    EngineStatistics all = statistics();
    return new EngineDiskUsage(all.usedBytes(), all.unflushedBytes());
  }

  @Override
  void close();
}
