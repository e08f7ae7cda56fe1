package io.rutile.txn.raw;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.Modify;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.gc.GarbageSweep;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the garbage of API V2 raw keys, where each write is a version. Of the versions at or below
 * the safe point, only the newest is kept, and only if it is neither a deletion nor expired.
 * Otherwise it is removed last, in the same write as the older versions or in a later one, so that
 * no older version is exposed.
 */
public final class RawVersionSweep implements GarbageSweep {
  private static final ReadOptions SCAN = ReadOptions.DEFAULT.withFillCache(false);
  private static final byte[] FIRST_RAW_KEY = {'r'};
  private static final byte[] AFTER_RAW_KEYS = {'s'};

  @Override
  public Batch next(RegionSnapshot snapshot, byte[] from, Params params) {
    Run run = new Run(params);
    scan(snapshot, from, run::scanAll);
    return run.batch();
  }

  /** Whether an encoded range can hold raw keys. */
  static boolean hasRawKeys(byte[] start, byte[] end) {
    return Bytes.compare(start, AFTER_RAW_KEYS) < 0
        && (end.length == 0 || Bytes.compare(end, FIRST_RAW_KEY) > 0);
  }

  /**
   * Calls {@code scanner} with an iterator positioned on the region's first raw version at or after
   * {@code from}, if there is one.
   */
  static void scan(RegionSnapshot snapshot, byte[] from, Consumer<EngineIterator> scanner) {
    byte[] begin = Bytes.compare(from, FIRST_RAW_KEY) < 0 ? FIRST_RAW_KEY : from;
    byte[] bound = Bytes.smallerEnd(snapshot.endKey(), AFTER_RAW_KEYS);
    if (Bytes.compare(begin, bound) < 0) {
      try (EngineIterator versions = snapshot.iterator(Cf.DEFAULT, begin, bound, SCAN)) {
        if (versions.seek(begin)) {
          scanner.accept(versions);
        }
      }
    }
  }

  /** The state of one batch. Owned by one thread. */
  private static final class Run {
    private final Params params;
    private final List<Modify> modifies = new ArrayList<>();
    private long bytes;
    private long scanned;
    private int keys;
    private long nextGarbageTs = TimeStamp.MAX;
    private byte @Nullable [] next;

    Run(Params params) {
      this.params = params;
    }

    Batch batch() {
      return new Batch(modifies, bytes, next, scanned, modifies.size(), nextGarbageTs);
    }

    void scanAll(EngineIterator versions) {
      while (versions.valid() && next == null) {
        byte[] key = KeyCodec.truncateTimestamp(versions.key());
        if (isFull() || !scanVersions(versions, key)) {
          next = key;
        }
      }
    }

    private boolean isFull() {
      return keys >= params.maxKeys()
          || bytes >= params.maxBytes()
          || scanned >= params.maxScanned();
    }

    /** Scans the versions of a key. Returns false if it must be scanned again in the next batch. */
    private boolean scanVersions(EngineIterator versions, byte[] key) {
      long newerTs = 0;
      boolean newestSeen = false;
      byte @Nullable [] deadVersionKey = null;
      int sizeBefore = modifies.size();
      boolean valid = true;
      while (valid && KeyCodec.isVersionOf(versions.key(), key)) {
        byte[] versionKey = versions.key();
        long ts = KeyCodec.timestamp(versionKey);
        boolean belowSafePoint = Long.compareUnsigned(ts, params.safePoint()) <= 0;
        scanned++;
        if (belowSafePoint && newestSeen) {
          if (bytes >= params.maxBytes()) {
            return false;
          }
          remove(versionKey);
        } else {
          updateNextGarbageTs(newerTs);
          boolean isDead = isDeletedOrExpired(versions.value(), ts);
          deadVersionKey = belowSafePoint && isDead ? versionKey : null;
          newestSeen = belowSafePoint;
          newerTs = ts;
        }
        valid = versions.next();
      }
      if (deadVersionKey != null) {
        remove(deadVersionKey);
      }
      keys += modifies.size() > sizeBefore ? 1 : 0;
      return true;
    }

    /** Whether the version is deleted or expired. Also records when it becomes garbage. */
    private boolean isDeletedOrExpired(byte[] stored, long ts) {
      RawValue value = RawFormatV2.INSTANCE.visibleValue(stored, params.nowSeconds());
      if (value == null) {
        updateNextGarbageTs(ts);
        return true;
      }
      if (value.expireSeconds() != 0) {
        updateNextGarbageTs(
            Math.max(ts, TimeStamp.compose(TimeUnit.SECONDS.toMillis(value.expireSeconds()), 0)));
      }
      return false;
    }

    private void remove(byte[] versionedKey) {
      modifies.add(new Modify.Delete(Cf.DEFAULT, versionedKey));
      bytes += versionedKey.length;
    }

    private void updateNextGarbageTs(long timestamp) {
      if (Long.compareUnsigned(timestamp, params.safePoint()) > 0
          && Long.compareUnsigned(timestamp, nextGarbageTs) < 0) {
        nextGarbageTs = timestamp;
      }
    }
  }
}
