package io.rutile.engine.api;

import io.rutile.base.bytes.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Reads of one consistent or current state. Keys are engine keys: what the layer above calls them
 * is its own affair. I/O failures and corruption are thrown as {@link EngineException}.
 */
public interface EngineReader {
  /** Bytes of values after which a {@link #multiGet} reads no further key. */
  int MULTI_GET_BYTES = 1 << 20;

  /** The value, or null when the key is absent. The array belongs to the caller. */
  byte @Nullable [] get(Cf cf, byte[] key);

  /**
   * The values of the first keys, each null when its key is absent, in the order of the keys.
   * Cheaper than as many gets where the engine can look them up together. The result is shorter
   * than the keys, but never empty, when the values pass {@link #MULTI_GET_BYTES}.
   */
  default byte[] @Nullable [] multiGet(Cf cf, List<byte[]> keys) {
    return readMissing(new byte[keys.size()] @Nullable [], i -> get(cf, keys.get(i)));
  }

  /** Completes a {@link #multiGet}: reads the values that are still null, up to its limit. */
  static byte[] @Nullable [] readMissing(
      byte[] @Nullable [] values, IntFunction<byte @Nullable []> read) {
    long bytes = 0;
    for (int i = 0; i < values.length; i++) {
      if (values[i] == null) {
        if (bytes > MULTI_GET_BYTES) {
          return Arrays.copyOf(values, i);
        }
        values[i] = read.apply(i);
      }
      bytes += values[i] == null ? 0 : values[i].length;
    }
    return values;
  }

  /**
   * A cursor over [lower, upper), where an empty upper bound means no bound. The caller closes it.
   */
  EngineIterator iterator(Cf cf, byte[] lower, byte[] upper, ReadOptions options);

  /**
   * A cursor over [lower, upper) for a scan of many entries, which are read where they lie. The
   * caller closes it.
   */
  default InPlaceCursor inPlace(Cf cf, byte[] lower, byte[] upper, ReadOptions options) {
    return new CopyingCursor(iterator(cf, lower, upper, options));
  }

  /**
   * A cursor for lookups of a few entries at a time. Cheaper than {@link #iterator} where the
   * engine pools such cursors. It does not check that the reader shows a key. The caller closes it,
   * soon.
   */
  default PrefixCursor nearby(Cf cf) {
    return PrefixCursor.over(iterator(cf, Bytes.EMPTY, Bytes.EMPTY, ReadOptions.DEFAULT));
  }

  /**
   * A {@link #nearby} cursor over the write CF, whose targets must be versions and whose prefixes
   * their rows. It skips the files whose Bloom filter lacks the row, and so may be unable to step
   * to another row.
   */
  default PrefixCursor versions() {
    return nearby(Cf.WRITE);
  }

  /** What scans of the write CF may skip. */
  default DeadRanges deadRanges() {
    return DeadRanges.NONE;
  }
}
