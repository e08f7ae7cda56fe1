package io.rutile.txn.raw;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.threshold.Threshold;
import io.rutile.engine.api.CachedRow;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.InPlaceCursor;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.ReadOptions;
import io.rutile.region.RegionErrors;
import io.rutile.region.RegionSnapshot;
import io.rutile.txn.read.PairSink;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the raw entries of one CF from a snapshot, with a fixed time for expiry. Owned by one
 * thread.
 */
final class RawReader {
  /** A scan briefly unpins the engine each time it has read this many entries. */
  private static final int ENTRIES_PER_PIN = Threshold.of(512);

  /** Copying this many bytes costs about as much as one iterator step. */
  private static final int BYTES_PER_STEP = 1024;

  private final RawFormat format;
  private final RegionSnapshot snapshot;
  private final Cf cf;
  private final long nowSeconds;
  private final ReadOptions options;
  private int entriesUntilUnpin = ENTRIES_PER_PIN;

  RawReader(
      RawFormat format, RegionSnapshot snapshot, Cf cf, long nowSeconds, ReadOptions options) {
    this.format = format;
    this.snapshot = snapshot;
    this.cf = cf;
    this.nowSeconds = nowSeconds;
    this.options = options;
  }

  @Nullable RawValue get(byte[] userKey) {
    byte[] key = format.encodeKey(userKey);
    byte[] stored = format.isVersioned() ? newestVersion(key) : snapshot.get(cf, key);
    return stored == null ? null : format.visibleValue(stored, nowSeconds);
  }

  /** Like {@link #get}, and offers the entry to the row cache. */
  @Nullable RawValue getCached(byte[] userKey) {
    if (format.isVersioned() || cf != Cf.DEFAULT) {
      return get(userKey);
    }
    byte[] key = format.encodeKey(userKey);
    byte[] stored = snapshot.get(cf, key);
    if (stored == null) {
      return null;
    }
    if (options.fillCache()) {
      snapshot.cacheRow(cf, key, new CachedRow(0, stored));
    }
    return format.visibleValue(stored, nowSeconds);
  }

  /**
   * Looks up the first keys of the list, and returns their values, with null for absent keys. Reads
   * at least one key, and usually all keys unless the values are large.
   */
  List<@Nullable RawValue> getAll(List<byte[]> userKeys) {
    List<@Nullable RawValue> values = new ArrayList<>(userKeys.size());
    if (format.isVersioned()) {
      values.add(get(userKeys.getFirst()));
      return values;
    }
    List<byte[]> keys = userKeys.stream().map(format::encodeKey).toList();
    for (byte @Nullable [] stored : snapshot.multiGet(cf, keys)) {
      values.add(stored == null ? null : format.visibleValue(stored, nowSeconds));
    }
    return values;
  }

  private byte @Nullable [] newestVersion(byte[] encodedKey) {
    if (!Bytes.inRange(encodedKey, snapshot.startKey(), snapshot.endKey())) {
      throw RegionErrors.keyNotInRegion(
          encodedKey, snapshot.regionId(), snapshot.startKey(), snapshot.endKey());
    }
    if (!options.fillCache()) {
      byte[] end = Bytes.prefixEnd(encodedKey);
      try (EngineIterator cursor = snapshot.iterator(cf, encodedKey, end, options)) {
        return cursor.seekToFirst() ? cursor.value() : null;
      }
    }
    try (PrefixCursor cursor = snapshot.prefixCursor(cf)) {
      return cursor.seek(encodedKey, encodedKey.length)
              && KeyCodec.isVersionOf(cursor.key(), encodedKey)
          ? cursor.value()
          : null;
    }
  }

  /** Passes up to {@code limit} entries of [start, end) to the sink, in ascending order. */
  void scanForward(byte[] start, byte[] end, long limit, boolean keyOnly, PairSink sink) {
    byte[] lower = format.encodeKey(start);
    requireSeekable(lower);
    byte[] upper = end.length == 0 ? Bytes.EMPTY : format.encodeKey(end);
    if (limit == 0 || (upper.length > 0 && Bytes.compare(lower, upper) >= 0)) {
      return;
    }
    long found = 0;
    byte[] previous = null;
    ReadOptions scanOptions = options.withEntries(limit);
    try (InPlaceCursor cursor = snapshot.inPlaceCursor(cf, lower, upper, scanOptions)) {
      cursor.hold();
      for (boolean valid = cursor.seekToFirst(); valid; valid = cursor.next()) {
        if (format.isVerbatim()) {
          int valueLength = keyOnly ? 0 : cursor.valueLength();
          long value = keyOnly ? 0 : cursor.valueAddress();
          sink.add(cursor.keyAddress(), cursor.keyLength(), value, valueLength);
          found++;
        } else {
          byte[] key = format.encodedKeyOf(cursor.key());
          boolean isOlderVersion = format.isVersioned() && Arrays.equals(key, previous);
          previous = key;
          found += !isOlderVersion && emit(key, copyValue(cursor), keyOnly, sink) ? 1 : 0;
        }
        if (found == limit) {
          break;
        }
        onEntryRead(cursor);
      }
    }
  }

  /**
   * Copies the value, and adds the copy to the scan's cost. A value that is not returned counts
   * against no memory limit, so nothing else would account for it.
   */
  private static byte[] copyValue(InPlaceCursor cursor) {
    cursor.charge(cursor.valueLength() / BYTES_PER_STEP);
    return cursor.value();
  }

  /** Adds one entry to the scan's cost, and briefly unpins the engine every few hundred entries. */
  private void onEntryRead(InPlaceCursor cursor) {
    cursor.charge(1);
    if (--entriesUntilUnpin == 0) {
      entriesUntilUnpin = ENTRIES_PER_PIN;
      cursor.release();
      cursor.hold();
    }
  }

  /**
   * Passes up to {@code limit} entries of [end, start) to the sink, in descending order. An empty
   * start means unbounded.
   */
  void scanReverse(byte[] start, byte[] end, long limit, boolean keyOnly, PairSink sink) {
    byte[] upper = start.length == 0 ? Bytes.EMPTY : format.encodeKey(start);
    if (upper.length > 0) {
      requireSeekable(upper);
    }
    byte[] lower = end.length == 0 ? Bytes.EMPTY : format.encodeKey(end);
    if (limit == 0 || (upper.length > 0 && Bytes.compare(lower, upper) >= 0)) {
      return;
    }
    long found = 0;
    try (InPlaceCursor cursor = snapshot.inPlaceCursor(cf, lower, upper, options)) {
      cursor.hold();
      boolean valid = cursor.seekToLast();
      while (valid && found < limit) {
        byte[] key = format.encodedKeyOf(cursor.key());
        byte[] stored = copyValue(cursor);
        valid = cursor.prev();
        while (valid && format.isVersioned() && isVersionOf(cursor, key)) {
          stored = copyValue(cursor);
          valid = cursor.prev();
          onEntryRead(cursor);
        }
        onEntryRead(cursor);
        found += emit(key, stored, keyOnly, sink) ? 1 : 0;
      }
    }
  }

  /** Visits the user key and value of every visible entry in [start, end). */
  void forEach(byte[] start, byte[] end, PairSink visitor) {
    scanForward(start, end, Long.MAX_VALUE, false, visitor);
  }

  private boolean isVersionOf(InPlaceCursor cursor, byte[] encodedKey) {
    return Arrays.equals(format.encodedKeyOf(cursor.key()), encodedKey);
  }

  /** Passes the entry to the sink unless it is expired or deleted. Returns whether it did. */
  private boolean emit(byte[] encodedKey, byte[] stored, boolean keyOnly, PairSink sink) {
    RawValue value = format.visibleValue(stored, nowSeconds);
    if (value != null) {
      sink.add(format.decodeKey(encodedKey), keyOnly ? Bytes.EMPTY : value.value());
    }
    return value != null;
  }

  /**
   * A scan must start inside the region or at its end. Its other bound is clamped to the region.
   */
  private void requireSeekable(byte[] encodedKey) {
    byte[] end = snapshot.endKey();
    boolean seekable =
        Bytes.compare(encodedKey, snapshot.startKey()) >= 0
            && (end.length == 0 || Bytes.compare(encodedKey, end) <= 0);
    if (!seekable) {
      throw RegionErrors.keyNotInRegion(encodedKey, snapshot.regionId(), snapshot.startKey(), end);
    }
  }
}
