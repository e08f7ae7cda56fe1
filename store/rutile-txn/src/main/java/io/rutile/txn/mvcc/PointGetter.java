package io.rutile.txn.mvcc;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineReader;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.txn.record.Lock;
import io.rutile.txn.record.LockCodec;
import org.jspecify.annotations.Nullable;

/**
 * Reads single keys at one timestamp. A single get uses a write CF cursor over just that key's
 * versions. A batch, whose keys must be in ascending order, shares one cursor. Owned by one thread;
 * must be closed before its snapshot.
 */
public final class PointGetter implements AutoCloseable {
  /**
   * The number of keys that a batch looks up by seeks with Bloom filters before it tries stepping.
   * The keys of a large batch are often adjacent, so a cursor over the whole CF reaches them in a
   * few steps.
   */
  private static final int SEEKS_BEFORE_STEPPING = Threshold.of(16);

  private final EngineReader reader;
  private final ReadSpec spec;
  private final ReadStatistics statistics;
  private final Versions versions;
  private final boolean isBatch;
  private @Nullable Cursor cursor;
  private int seekCount;
  private boolean isUnlocked;
  private boolean newest;

  private PointGetter(
      EngineReader reader, ReadSpec spec, ReadStatistics statistics, boolean isBatch) {
    this.reader = reader;
    this.spec = spec;
    this.statistics = statistics;
    this.versions = new Versions(reader, statistics);
    this.isBatch = isBatch;
  }

  public static PointGetter single(EngineReader reader, ReadSpec spec, ReadStatistics statistics) {
    return new PointGetter(reader, spec, statistics, false);
  }

  /** A getter for keys in ascending order. */
  public static PointGetter ascending(
      EngineReader reader, ReadSpec spec, ReadStatistics statistics) {
    return new PointGetter(reader, spec, statistics, true);
  }

  /**
   * The value of a key, or null.
   *
   * @throws io.rutile.txn.error.TxnException if a lock blocks the read, or a newer version does
   *     under RCCheckTS
   */
  public @Nullable KvRow get(byte[] encodedKey) {
    isUnlocked = false;
    if (spec.shouldCheckLocks()) {
      byte[] record = reader.get(Cf.LOCK, encodedKey);
      statistics.lock().get++;
      isUnlocked = record == null;
      if (record != null
          && LockCodec.decode(record) instanceof Lock lock
          && LockCheck.check(encodedKey, lock, spec) == LockCheck.Verdict.READ_THROUGH) {
        byte[] value = versions.valueOf(encodedKey, lock);
        return value == null ? null : new KvRow(encodedKey, value, 0);
      }
    }
    return getCommitted(encodedKey);
  }

  /**
   * Whether the last row returned is the key's newest version and is unlocked, so that every later
   * read would return it until the key is written.
   */
  public boolean isLastRowCacheable() {
    return isUnlocked && newest && !versions.write().isFenced();
  }

  private @Nullable KvRow getCommitted(byte[] encodedKey) {
    Cursor writes = position(encodedKey);
    if (spec.failsOnNewerVersion() && writes.valid()) {
      long newest = writes.commitTs();
      if (Long.compareUnsigned(newest, spec.readTs()) > 0) {
        throw LockCheck.newerVersion(encodedKey, spec, 0, newest);
      }
    }
    long commitTs = versions.findLatestPutOrDelete(writes, encodedKey);
    if (commitTs == 0) {
      return null;
    }
    byte[] value = versions.valueAt(encodedKey, spec.readTs());
    return value == null ? null : new KvRow(encodedKey, value, commitTs);
  }

  /**
   * Positions a cursor for the key. A single get seeks to the key's newest version first, and to
   * the read timestamp only if that version is too new. The newest version is nearly always the
   * visible one, and is then known to be cacheable.
   */
  private Cursor position(byte[] encodedKey) {
    long from = spec.failsOnNewerVersion() ? TimeStamp.MAX : spec.readTs();
    byte[] target = Versions.seekKey(encodedKey, from);
    if (isBatch) {
      return positionInBatch(target);
    }
    byte[] newestKey = Versions.newestKey(encodedKey);
    Cursor writes = cursorForKey(encodedKey, newestKey);
    writes.seekVersion(newestKey);
    newest = writes.valid() && Long.compareUnsigned(writes.commitTs(), spec.readTs()) <= 0;
    if (writes.valid() && !newest) {
      writes.nearSeekVersion(target);
    }
    return writes;
  }

  private Cursor cursorForKey(byte[] encodedKey, byte[] first) {
    return canReuseCursor()
        ? setCursor(reader.versionCursor())
        : open(first, Bytes.next(Versions.seekKey(encodedKey, 0)));
  }

  private Cursor positionInBatch(byte[] target) {
    Cursor writes = cursor;
    if (writes == null) {
      writes =
          canReuseCursor() ? setCursor(reader.versionCursor()) : open(Bytes.EMPTY, Bytes.EMPTY);
    } else if (++seekCount == SEEKS_BEFORE_STEPPING && canReuseCursor()) {
      writes = setCursor(reader.prefixCursor(Cf.WRITE));
    }
    if (seekCount < SEEKS_BEFORE_STEPPING && canReuseCursor()) {
      writes.seekVersion(target);
    } else {
      writes.adaptiveSeekVersion(target);
    }
    return writes;
  }

  /**
   * Whether the snapshot's reusable cursor may be used. That cursor is unbounded, so the lock
   * lookup must have checked that the key is in range.
   */
  private boolean canReuseCursor() {
    return spec.shouldCheckLocks() && spec.fillCache();
  }

  private Cursor open(byte[] lower, byte[] upper) {
    ReadOptions options = ReadOptions.DEFAULT.withFillCache(spec.fillCache());
    return setCursor(PrefixCursor.wrap(reader.iterator(Cf.WRITE, lower, upper, options)));
  }

  private Cursor setCursor(PrefixCursor entries) {
    close();
    Cursor opened = new Cursor(entries, statistics.write());
    cursor = opened;
    return opened;
  }

  @Override
  public void close() {
    if (cursor != null) {
      cursor.close();
    }
  }
}
