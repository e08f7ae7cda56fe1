package io.rutile.engine.api;

import io.rutile.base.bytes.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Read access to an engine or to a snapshot of it. Keys are opaque: their encoding is up to the
 * layer above. I/O failures and corruption are thrown as {@link EngineException}.
 */
public interface EngineReader {
  /** A {@link #multiGet} stops once its values exceed this many bytes. */
  int MAX_MULTI_GET_BYTES = 1 << 20;

  /** The value, or null when the key is absent. The array belongs to the caller. */
  byte @Nullable [] get(Cf cf, byte[] key);

  /**
   * Looks up several keys, which may be cheaper than separate gets. Values are in the order of the
   * keys, and null for absent ones. If they exceed {@link #MAX_MULTI_GET_BYTES}, the result covers
   * only the first keys, but at least one.
   */
  default byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    return readMissing(new byte[keys.size()] @Nullable [], i -> get(cf, keys.get(i)));
  }

  /**
   * Completes a {@link #multiGet} by reading the values that are still null, until they exceed
   * {@link #MAX_MULTI_GET_BYTES}.
   */
  static byte[] @Nullable [] readMissing(
      byte[] @Nullable [] values, IntFunction<byte @Nullable []> read) {
    long bytes = 0;
    for (int i = 0; i < values.length; i++) {
      if (values[i] == null) {
        if (bytes > MAX_MULTI_GET_BYTES) {
          return Arrays.copyOf(values, i);
        }
        values[i] = read.apply(i);
      }
      bytes += values[i] == null ? 0 : values[i].length;
    }
    return values;
  }

  /** A cursor over [lower, upper); an empty upper bound means none. The caller closes it. */
  EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options);

  /** A zero-copy cursor over [lower, upper), for long scans. The caller closes it. */
  default InPlaceCursor inPlaceCursor(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return new CopyingCursor(iterator(cf, lower, upper, options));
  }

  /**
   * A cursor for lookups of a few entries at a time. Cheaper than {@link #iterator} if the engine
   * pools such cursors. It does not check keys against the reader's range. The caller must close it
   * promptly.
   */
  default PrefixCursor prefixCursor(Cf cf) {
    return PrefixCursor.wrap(iterator(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT));
  }

  /**
   * A {@link #prefixCursor} for reading the MVCC versions of a row in the write CF. Seek targets
   * must be keys with a timestamp, and the prefix must be the key without it. The cursor skips the
   * SST files whose Bloom filter lacks the row, and so may be unable to step to another row.
   */
  default PrefixCursor versionCursor() {
    return prefixCursor(Cf.WRITE);
  }

  /** The ranges that scans of the write CF may skip. */
  default DeadRanges deadRanges() {
    return DeadRanges.NONE;
  }
}
