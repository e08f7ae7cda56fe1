package io.rutile.engine.api;

/**
 * A batch of changes that an engine applies atomically. Owned by one thread until it is written;
 * reusable after {@link #clear()}.
 *
 * <p>Each batch belongs to a <em>lane</em>: an ordered stream of writes, such as those of one apply
 * worker, that the engine may buffer separately from other lanes.
 */
public interface WriteBatch extends AutoCloseable {
  /**
   * The lane of a new or cleared batch, which is ordered after all earlier writes and before all
   * later ones.
   */
  int SHARED_LANE = 0;

  /**
   * The highest lane number for apply workers, whose lanes are numbered from 1. A read searches
   * every lane that is in use.
   */
  int MAX_LANES = 8;

  /**
   * The lane for the store's own metadata, whose keys no other lane writes and which need not be
   * ordered with region writes.
   */
  int LOCAL_LANE = MAX_LANES + 1;

  /**
   * Assigns the batch to a lane. The engine may write batches of different lanes independently, so
   * a crash may keep a later batch and lose an earlier one. A key may move from one lane to another
   * only after a write in the {@link #SHARED_LANE}.
   */
  void setLane(int lane);

  void put(Cf cf, byte[] key, byte[] value);

  void delete(Cf cf, byte[] key);

  /**
   * Deletes [start, end). The end must not be empty. In the write CF, a bound that falls among a
   * row's versions must be a versioned key: RocksDB seeks to the bound, and the Bloom filters would
   * treat any other key as belonging to a different row.
   */
  void deleteRange(Cf cf, byte[] start, byte[] end);

  /** Number of operations. */
  int count();

  /** Approximate bytes held. */
  long sizeBytes();

  /** Sets a save point; {@link #rollbackToSavePoint()} drops the operations added after it. */
  void setSavePoint();

  void rollbackToSavePoint();

  /** Removes the newest save point without rolling back. */
  void popSavePoint();

  void clear();

  @Override
  void close();
}
