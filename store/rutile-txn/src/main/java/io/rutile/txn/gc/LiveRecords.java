package io.rutile.txn.gc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.ReadOptions;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether the write records that a compaction sees are still live, that is, not deleted from
 * the engine. Keys are looked up in ascending order, so a single cursor follows the compaction and
 * passes each tombstone once.
 *
 * <p>Owned by the compaction's thread.
 */
final class LiveRecords implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LiveRecords.class);
  private static final ReadOptions NO_FILL_CACHE = ReadOptions.DEFAULT.withFillCache(false);

  /** Steps to try before a seek, which has to search every level. */
  private static final int SEEK_BOUND = Threshold.of(8);

  private final EngineReader engine;
  private @Nullable EngineIterator cursor;
  private boolean failed;

  LiveRecords(EngineReader engine) {
    this.engine = engine;
  }

  /**
   * Whether the engine has had exactly this record at some point since the compaction began. False
   * if it cannot be read.
   */
  boolean contains(byte[] key, byte[] value) {
    if (failed) {
      return false;
    }
    try {
      EngineIterator iterator = advanceTo(key);
      return iterator.valid()
          && Arrays.equals(iterator.key(), key)
          && Arrays.equals(iterator.value(), value);
    } catch (EngineException e) {
      failed = true;
      if (e.kind() != EngineException.Kind.CLOSED) {
        LOG.warn("failed to read the write CF; this compaction keeps all old versions", e);
      }
      return false;
    }
  }

  private EngineIterator advanceTo(byte[] key) {
    EngineIterator iterator = cursor;
    if (iterator == null) {
      iterator = engine.iterator(Cf.WRITE, key, Bytes.EMPTY, NO_FILL_CACHE);
      cursor = iterator;
      iterator.seekToFirst();
    }
    for (int steps = 0; iterator.valid() && Bytes.compare(iterator.key(), key) < 0; steps++) {
      if (steps < SEEK_BOUND) {
        iterator.next();
      } else {
        iterator.seek(key);
      }
    }
    return iterator;
  }

  /** Releases the memtables and files that the cursor pins. The next lookup opens a new cursor. */
  @Override
  public void close() {
    EngineIterator current = cursor;
    cursor = null;
    if (current != null) {
      current.close();
    }
  }
}
