package io.rutile.store.region;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds split keys in a large region without reading it, by bisecting the key space on the engine's
 * size estimates. Owned by one thread.
 */
final class SplitEstimate {
  /**
   * A split key is accepted when the piece before it is within this fraction of the target size.
   */
  private static final double TOLERANCE = 0.03;

  /**
   * The maximum number of bisection steps. Each step also narrows the range to existing keys, so
   * far fewer are usually needed.
   */
  private static final int MAX_STEPS = 256;

  private static final ReadOptions SEEKS = ReadOptions.DEFAULT.withFillCache(false);

  private final KvEngine engine;
  private final RegionImage image;
  private final long pieceBytes;
  private final long pieceKeys;

  /**
   * Creates an estimator that divides the region into pieces of the given size or key count,
   * whichever is reached first.
   */
  SplitEstimate(KvEngine engine, RegionImage image, long pieceBytes, long pieceKeys) {
    this.engine = engine;
    this.image = image;
    this.pieceBytes = pieceBytes;
    this.pieceKeys = pieceKeys;
  }

  /**
   * Returns up to {@code limit} split keys, in ascending order.
   *
   * @param minRemainder the minimum size that must remain after a split key, as a multiple of the
   *     piece size
   */
  List<byte[]> keys(int limit, double minRemainder) {
    List<byte[]> found = new ArrayList<>();
    byte[] start = DataKeys.of(image.start());
    byte[] end = DataKeys.endOf(image.end());
    while (found.size() < limit && sizeInPieces(start, end) >= 1 + minRemainder) {
      byte[] key = endOfPiece(start, end);
      if (key == null) {
        break;
      }
      found.add(key);
      start = DataKeys.of(key);
    }
    return found;
  }

  private byte @Nullable [] endOfPiece(byte[] start, byte[] end) {
    byte[] first = firstKey(start, end);
    byte[] high = lastKey(start, end);
    if (first == null || high == null) {
      return null;
    }
    byte[] low = first;
    for (int step = 0; step < MAX_STEPS && Bytes.compare(low, high) < 0; step++) {
      byte[] middle = midpoint(low, high);
      double size = sizeInPieces(start, middle);
      if (Math.abs(size - 1) <= TOLERANCE) {
        low = middle;
        break;
      }
      byte[] nearest = size < 1 ? firstKey(middle, end) : lastKey(start, middle);
      if (nearest == null) {
        break;
      }
      low = size < 1 ? nearest : low;
      high = size < 1 ? high : nearest;
    }
    byte[] entry = firstKey(low, end);
    return entry == null
        ? null
        : SplitScan.splitKeyAt(image, entry, SplitScan.userKey(DataKeys.origin(first)));
  }

  private double sizeInPieces(byte[] start, byte[] end) {
    long bytes = 0;
    for (Cf cf : Cf.data()) {
      bytes += engine.approximateSize(cf, start, end);
    }
    long writeCfKeys = engine.approximateKeys(Cf.WRITE, start, end);
    return Math.max(bytes / (double) pieceBytes, writeCfKeys / (double) pieceKeys);
  }

  private byte @Nullable [] firstKey(byte[] start, byte[] end) {
    return boundaryKeys(start, end, true).stream().min(Bytes.ORDER).orElse(null);
  }

  private byte @Nullable [] lastKey(byte[] start, byte[] end) {
    return boundaryKeys(start, end, false).stream().max(Bytes.ORDER).orElse(null);
  }

  private List<byte[]> boundaryKeys(byte[] start, byte[] end, boolean first) {
    List<byte[]> keys = new ArrayList<>();
    for (Cf cf : Cf.data()) {
      try (EngineIterator cursor = engine.iterator(cf, start, end, SEEKS)) {
        if (first ? cursor.seekToFirst() : cursor.seekToLast()) {
          keys.add(cursor.key());
        }
      }
    }
    return keys;
  }

  /**
   * Returns the key halfway between two keys, treating them as fractions. Data keys begin with a
   * byte below 0x80, so the numbers are positive.
   */
  private static byte[] midpoint(byte[] low, byte[] high) {
    int length = Math.max(low.length, high.length) + 1;
    return new BigInteger(Arrays.copyOf(low, length))
        .add(new BigInteger(Arrays.copyOf(high, length)))
        .shiftRight(1)
        .toByteArray();
  }
}
