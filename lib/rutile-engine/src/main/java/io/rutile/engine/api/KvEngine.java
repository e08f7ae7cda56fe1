package io.rutile.engine.api;

import io.rutile.base.bytes.KeyRange;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The data engine of a store: ordered keys in the column families of {@link Cf}. All methods are
 * safe for use by any thread and may block on disk. Failures are thrown as {@link EngineException}.
 *
 * <p>Closing the engine ends its snapshots, cursors and SST readers too: whatever is called on them
 * or on the engine afterwards throws {@link EngineException} of kind CLOSED, except {@code close},
 * which then does nothing.
 */
public interface KvEngine extends EngineReader, AutoCloseable {
  EngineSnapshot snapshot();

  /**
   * Grows with every change to what a reader finds, whoever makes it: once the change is readable
   * and before the call that made it returns. So a snapshot that was taken since this stood where
   * it stands now holds everything that was acknowledged. What compactions drop is no change.
   */
  long changes();

  WriteBatch newWriteBatch();

  /** The row cache, or null if there is none. */
  default @Nullable CachedRows cachedRows() {
    return null;
  }

  /**
   * Applies the batch atomically. With {@code sync} the change is on disk when this returns;
   * without, any crash may lose it and all later writes, until a sync covers it.
   */
  void write(WriteBatch batch, boolean sync);

  /** Makes everything written so far durable. */
  void sync();

  /** Writes all memtables to SST files, which makes everything written so far durable. */
  void flush();

  /** Manual compaction of [start, end); empty bounds mean the whole family. */
  void compactRange(Cf cf, byte[] start, byte[] end, boolean bottommost);

  /**
   * Drops whole SST files that lie inside [start, end). Keys in files that overlap the border stay.
   */
  void deleteFilesInRange(Cf cf, byte[] start, byte[] end);

  /** Builds an SST file that {@link #ingest} accepts. */
  default SstWriter newSstWriter(Cf cf, Path file) {
    return newSstWriter(cf, file, SstCompression.FAMILY);
  }

  /** The same with a compression of its own. */
  SstWriter newSstWriter(Cf cf, Path file, SstCompression compression);

  /** Opens an SST file made by {@link #newSstWriter} of the same kind of engine. */
  SstReader openSst(Path file);

  /** How files are written that {@link #openSst} and {@link #ingest} take. */
  default DataFiles files() {
    return DataFiles.PLAIN;
  }

  /**
   * Adds the files atomically; they are moved, not copied, when {@code move}.
   *
   * @param range must contain all their keys; caches and indexes of other keys stay valid
   */
  void ingest(Cf cf, KeyRange range, List<Path> files, boolean move);

  /**
   * Whether compaction is so far behind that ingests should wait: their files would pile up in L0
   * and throttle all writes. As of the last {@link #maintain}; never blocks.
   */
  default boolean isLevel0Backlogged() {
    return false;
  }

  /** The range in which a compaction would free the most deleted data, if any is worth it. */
  default Optional<SparseRange> findDeletedSpace() {
    return Optional.empty();
  }

  /**
   * Holds compactions to so many bytes per second, unless the engine is falling behind; 0 for no
   * limit. To be renewed every second.
   */
  default void paceCompactions(long bytesPerSecond) {
    // An engine without compactions.
  }

  default CompactionCost compactionCost(Cf cf, byte[] start, byte[] end) {
    long bytes = approximateSize(cf, start, end);
    return new CompactionCost(bytes, bytes);
  }

  /**
   * Does {@code work} while no files are taken in: what it reads is not replaced by a snapshot's
   * data before it has written. For changes that a store makes by itself, beside replication; short
   * ones, since {@link #ingest} waits. The work must not call {@link #ingest}.
   */
  void betweenIngestions(Runnable work);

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
   * Does what is due from time to time to keep reads fast. To be called every second or so, by a
   * thread that may read from the disk.
   */
  default void maintain() {
    // Most engines need nothing.
  }

  /**
   * What the engine takes of the disk: a part of {@link #statistics} that costs next to nothing.
   */
  default DiskUse diskUse() {
    EngineStatistics all = statistics();
    return new DiskUse(all.usedBytes(), all.unflushedBytes());
  }

  @Override
  void close();
}
