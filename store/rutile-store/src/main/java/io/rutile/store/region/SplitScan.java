package io.rutile.store.region;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.heartbeat.RegionSizes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.ReadOptions;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The split check: measures a region and finds keys that split it into regions of the target size.
 * Runs on a background worker. Large regions use {@link SplitEstimate}. Small regions are scanned
 * instead when they have to split, because estimates are too coarse for them.
 *
 * <p>A split key must not separate the versions of one user key, so the timestamp suffix is removed
 * from MVCC keys.
 *
 * <p>As in TiKV, only committed versions count as keys, so RawKV regions split by size alone. The
 * Rust client depends on that: if a region boundary coincides with a bound of a batch scan's range,
 * the client sends an empty range, which the store rejects.
 */
public final class SplitScan {
  private static final Cf[] DATA_CFS = {Cf.DEFAULT, Cf.LOCK, Cf.WRITE};
  private static final long ESTIMATE_THRESHOLD_BYTES = 64L << 20;
  private static final int ENCODED_GROUP_BYTES = 9;
  private static final int TIMESTAMP_BYTES = 8;

  /**
   * The result of a split check.
   *
   * @param splitKeys the split keys, ascending and strictly inside the region; empty if the region
   *     need not split
   * @param bucketKeys the bucket boundaries, ascending and strictly inside the region; empty if
   *     there is only one bucket or buckets are disabled
   */
  public record Result(long bytes, long keys, List<byte[]> splitKeys, List<byte[]> bucketKeys) {}

  private SplitScan() {}

  public static RegionSizes sizes(RaftstoreConfig.Split config) {
    return new RegionSizes(
        config.regionMaxBytes(),
        config.regionSplitBytes(),
        config.regionMaxKeys(),
        config.regionSplitKeys());
  }

  /** Runs a split check. With {@code force}, splits the region in half regardless of size. */
  public static Result run(
      KvEngine engine, RegionImage image, RaftstoreConfig.Split config, boolean force) {
    byte[] start = DataKeys.of(image.start());
    byte[] end = DataKeys.endOf(image.end());
    long bytes = 0;
    for (Cf cf : DATA_CFS) {
      bytes += engine.approximateSize(cf, start, end);
    }
    long writeCfKeys = engine.approximateKeys(Cf.WRITE, start, end);
    long keys = writeCfKeys == 0 ? engine.approximateKeys(Cf.DEFAULT, start, end) : writeCfKeys;
    if (force) {
      List<byte[]> middle =
          bytes < ESTIMATE_THRESHOLD_BYTES
              ? new HalfSplitter(image).findSplitKeys(engine)
              : new SplitEstimate(engine, image, bytes / 2, Long.MAX_VALUE).keys(1, 0);
      return new Result(bytes, keys, middle, List.of());
    }
    if (!sizes(config).isOversized(bytes, writeCfKeys)) {
      return new Result(bytes, keys, List.of(), buckets(engine, image, bytes, config.buckets()));
    }
    if (Math.min(bytes, config.regionSplitBytes()) >= ESTIMATE_THRESHOLD_BYTES) {
      // As in a scan, the last two pieces together must exceed the maximum size, allowing for
      // estimation error.
      double minRemainder = 0.9 * config.regionMaxBytes() / config.regionSplitBytes() - 1;
      List<byte[]> estimated =
          new SplitEstimate(engine, image, config.regionSplitBytes(), config.regionSplitKeys())
              .keys(config.batchSplitLimit(), Math.max(minRemainder, 0.1));
      if (!estimated.isEmpty()) {
        return new Result(bytes, keys, estimated, List.of());
      }
    }
    SizeSplitter splitter =
        new SizeSplitter(image, config.regionSplitBytes(), config.regionSplitKeys());
    splitter.limit = config.batchSplitLimit();
    splitter.maxBytes = config.regionMaxBytes();
    splitter.maxKeys = config.regionMaxKeys();
    return new Result(bytes, keys, splitter.findSplitKeys(engine), List.of());
  }

  /**
   * Finds the bucket bounds of a region that does not split. A region that splits gets its buckets
   * later, from the split checks of the new regions.
   */
  private static List<byte[]> buckets(
      KvEngine engine, RegionImage image, long bytes, RaftstoreConfig.Buckets config) {
    return !config.enabled() || bytes <= config.bytes()
        ? List.of()
        : new SizeSplitter(image, config.bytes(), Long.MAX_VALUE).findSplitKeys(engine);
  }

  /** Visits the entries of a region in key order. */
  private interface Visitor {
    /** Returns whether to continue. */
    boolean visit(Cf cf, byte[] key, int valueBytes);
  }

  private static void walk(KvEngine engine, RegionImage image, Visitor visitor) {
    byte[] start = DataKeys.of(image.start());
    byte[] end = DataKeys.endOf(image.end());
    ReadOptions options = ReadOptions.DEFAULT.withFillCache(false);
    try (EngineIterator data = engine.iterator(Cf.DEFAULT, start, end, options);
        EngineIterator lock = engine.iterator(Cf.LOCK, start, end, options);
        EngineIterator write = engine.iterator(Cf.WRITE, start, end, options)) {
      data.seekToFirst();
      lock.seekToFirst();
      write.seekToFirst();
      while (true) {
        EngineIterator smallest = earlier(earlier(data, lock), write);
        Cf cf = smallest == data ? Cf.DEFAULT : smallest == lock ? Cf.LOCK : Cf.WRITE;
        if (!smallest.valid() || !visitor.visit(cf, smallest.key(), smallest.value().length)) {
          return;
        }
        smallest.next();
      }
    }
  }

  private static EngineIterator earlier(EngineIterator a, EngineIterator b) {
    return !b.valid() || (a.valid() && Bytes.compare(a.key(), b.key()) <= 0) ? a : b;
  }

  /** The split key at an entry; null unless it is after {@code first} and inside the region. */
  static byte @Nullable [] splitKeyAt(RegionImage image, byte[] key, byte[] first) {
    byte[] splitKey = userKey(DataKeys.origin(key));
    return Bytes.compare(splitKey, first) > 0 && image.contains(splitKey) ? splitKey : null;
  }

  /** Cuts a region into pieces, ending each as soon as it reaches the target size. */
  private static final class SizeSplitter {
    private final RegionImage image;
    private final long pieceBytes;
    private final long pieceKeys;
    private final List<byte[]> found = new ArrayList<>();
    private int limit = Integer.MAX_VALUE;

    /** The size that the last two pieces must reach together, so that the last is never tiny. */
    private long maxBytes;

    private long maxKeys;

    /** The first key of the current piece. */
    private byte[] first;

    private long bytes;

    private long keys;

    SizeSplitter(RegionImage image, long pieceBytes, long pieceKeys) {
      this.image = image;
      this.first = image.start();
      this.pieceBytes = pieceBytes;
      this.pieceKeys = pieceKeys;
    }

    List<byte[]> findSplitKeys(KvEngine engine) {
      walk(engine, image, this::add);
      if (!found.isEmpty() && !isLastPieceLargeEnough()) {
        found.removeLast();
      }
      return found;
    }

    private boolean add(Cf cf, byte[] key, int valueBytes) {
      int entryBytes = key.length + valueBytes;
      int entryKeys = cf == Cf.WRITE ? 1 : 0;
      boolean full = bytes + entryBytes > pieceBytes || keys + entryKeys > pieceKeys;
      byte[] candidate = full && found.size() < limit ? splitKeyAt(image, key, first) : null;
      if (candidate != null) {
        found.add(candidate);
        bytes = 0;
        keys = 0;
      }
      if (bytes == 0) {
        first = userKey(DataKeys.origin(key));
      }
      bytes += entryBytes;
      keys += entryKeys;
      return found.size() < limit || !isLastPieceLargeEnough();
    }

    private boolean isLastPieceLargeEnough() {
      return bytes >= maxBytes - pieceBytes || keys >= maxKeys - pieceKeys;
    }
  }

  /**
   * Finds the key that halves a region by bytes. Estimates are useless here, since they reflect
   * compression and overwritten values. So the scan records evenly spaced candidates, and drops
   * every other one when there are too many.
   */
  private static final class HalfSplitter {
    private static final int MAX_CANDIDATES = 1024;

    /** A candidate split key, and the size of the region's data before it. */
    private record Candidate(byte[] key, long bytesBefore) {}

    private final RegionImage image;
    private final List<Candidate> candidates = new ArrayList<>();
    private long distance = 1;
    private long bytes;

    HalfSplitter(RegionImage image) {
      this.image = image;
    }

    List<byte[]> findSplitKeys(KvEngine engine) {
      walk(engine, image, this::add);
      if (candidates.isEmpty()) {
        return List.of();
      }
      byte[] first = userKey(DataKeys.origin(candidates.getFirst().key()));
      byte[] nearest = null;
      for (Candidate candidate : candidates) {
        byte[] key = splitKeyAt(image, candidate.key(), first);
        if (key != null && (nearest == null || candidate.bytesBefore() <= bytes / 2)) {
          nearest = key;
        }
      }
      return nearest == null ? List.of() : List.of(nearest);
    }

    private boolean add(Cf cf, byte[] key, int valueBytes) {
      if (candidates.isEmpty() || bytes - candidates.getLast().bytesBefore() >= distance) {
        candidates.add(new Candidate(key, bytes));
      }
      bytes += key.length + valueBytes;
      if (candidates.size() > MAX_CANDIDATES) {
        distance = Math.max(distance * 2, bytes / MAX_CANDIDATES);
        for (int i = candidates.size() - 1; i > 0; i -= 2) {
          candidates.remove(i);
        }
      }
      return true;
    }
  }

  /** Strips the timestamp, if the rest of the key is a complete memcomparable encoding. */
  public static byte[] userKey(byte[] key) {
    int length = key.length - TIMESTAMP_BYTES;
    if (length <= 0 || length % ENCODED_GROUP_BYTES != 0) {
      return key;
    }
    for (int marker = ENCODED_GROUP_BYTES - 1; marker < length - 1; marker += ENCODED_GROUP_BYTES) {
      if (key[marker] != (byte) 0xFF) {
        return key;
      }
    }
    int padding = 0xFF - (key[length - 1] & 0xFF);
    if (padding == 0 || padding > TIMESTAMP_BYTES) {
      return key;
    }
    for (int i = 0; i < padding; i++) {
      if (key[length - 2 - i] != 0) {
        return key;
      }
    }
    return java.util.Arrays.copyOf(key, length);
  }
}
