package io.rutile.engine.rocks;

import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.ReadCounters;
import io.rutile.engine.api.ReadOptions;
import io.rutile.engine.batch.EncodedBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites range deletions so that they do not slow down reads. RocksDB skips a deleted range in
 * one step if its keys are in an older memtable or file. If they are in the same memtable as the
 * tombstone, it skips them one by one, even past the cursor's bound, so looking up each of them
 * would take quadratic time.
 *
 * <p>Therefore a range with few keys is deleted key by key. Before a larger range is deleted, the
 * memtable is flushed if it holds some of the range's keys. Existing point tombstones also count
 * towards a range's size: otherwise each trim of a log that is trimmed a little at a time would
 * step over the tombstones of all earlier trims. Stateless.
 */
final class RangeDeletions {
  private static final Logger LOG = LoggerFactory.getLogger(RangeDeletions.class);

  /**
   * The maximum number of keys, by RocksDB's estimate, that may share a memtable with the range
   * deletion that covers them.
   */
  private static final int MAX_COVERED_KEYS = Threshold.of(64);

  /** The maximum number of bytes that point deletes may add to a batch, which is on the heap. */
  private static final int MAX_POINT_DELETE_BYTES = Threshold.of(4 << 20);

  /**
   * A range is deleted key by key only if it has at most this many existing tombstones for each key
   * that the limit allows. The allowance keeps flushes rare.
   */
  private static final long TOMBSTONES_PER_KEY = 2;

  private RangeDeletions() {}

  /**
   * Returns an equivalent batch that is cheaper for reads. May wait for a flush.
   *
   * @param maxKeys the maximum number of keys in a range that is deleted key by key
   * @param ranges receives each range that the batch deletes
   */
  static EncodedBatch rewrite(
      RocksKvEngine engine, EncodedBatch batch, int maxKeys, Consumer<DeletedSpace.Span> ranges) {
    EncodedBatch rewritten = new EncodedBatch();
    Map<Cf, NavigableSet<byte[]>> puts = new EnumMap<>(Cf.class);
    batch.forEach(
        new EncodedBatch.Visitor() {
          @Override
          public void put(Cf cf, byte[] key, byte[] value) {
            rewritten.put(cf, key, value);
            puts.computeIfAbsent(cf, ignored -> new TreeSet<>(Arrays::compareUnsigned)).add(key);
          }

          @Override
          public void delete(Cf cf, byte[] key) {
            rewritten.delete(cf, key);
          }

          @Override
          public void deleteRange(Cf cf, byte[] start, byte[] end) {
            ranges.accept(new DeletedSpace.Span(cf, start, end));
            List<byte[]> storedKeys =
                collectKeys(
                    engine,
                    cf,
                    start,
                    end,
                    maxKeys,
                    MAX_POINT_DELETE_BYTES + batch.sizeBytes() - rewritten.sizeBytes());
            if (storedKeys == null) {
              flushCovered(engine, cf, start, end);
              rewritten.deleteRange(cf, start, end);
              rewritten.delete(cf, start); // Required by BlockReader.writeRangeDeletions.
              return;
            }
            storedKeys.forEach(key -> rewritten.delete(cf, key));
            NavigableSet<byte[]> earlierPuts = puts.get(cf);
            if (earlierPuts != null) {
              NavigableSet<byte[]> covered = earlierPuts.subSet(start, true, end, false);
              covered.forEach(key -> rewritten.delete(cf, key));
              covered.clear();
            }
          }
        });
    return rewritten;
  }

  /**
   * Returns the keys in the range, or null if the keys or the tombstones exceed a limit or the data
   * is corrupt.
   */
  private static @Nullable List<byte[]> collectKeys(
      RocksKvEngine engine, Cf cf, byte[] start, byte[] end, int maxKeys, long maxBytes) {
    List<byte[]> keys = new ArrayList<>();
    if (Arrays.equals(start, end)) {
      return keys;
    }
    long bytes = 0;
    ReadCounters before = engine.readCounters();
    ReadOptions noFillCache = ReadOptions.DEFAULT.withFillCache(false);
    try (RocksCursor cursor = engine.open(cf, start, end, noFillCache, null)) {
      for (boolean valid = cursor.seekToFirst();
          valid && keys.size() <= maxKeys;
          valid = cursor.next()) {
        keys.add(cursor.key());
        bytes += keys.getLast().length;
        if (bytes > maxBytes) {
          return null;
        }
      }
    } catch (EngineException e) {
      if (!EngineException.isCorruption(e)) {
        throw e;
      }
      return null;
    }
    long tombstones = engine.readCounters().since(before).deletesSkipped();
    return keys.size() > maxKeys || tombstones > TOMBSTONES_PER_KEY * maxKeys ? null : keys;
  }

  private static void flushCovered(RocksKvEngine engine, Cf cf, byte[] start, byte[] end) {
    if (engine.keysInMemory(cf, start, end) <= MAX_COVERED_KEYS) {
      return;
    }
    try {
      engine.flush(cf);
    } catch (EngineException e) {
      // Deletions are needed to free a full disk, so they must not depend on a successful flush.
      LOG.warn("failed to flush before deleting a range; reads of the range may be slow", e);
    }
  }
}
