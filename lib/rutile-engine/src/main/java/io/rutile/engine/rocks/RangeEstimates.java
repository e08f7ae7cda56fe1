package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionCost;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.catalog.SstSummary;
import io.rutile.engine.rocks.ffi.LevelFiles.Sst;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Range;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;

/** Estimates the size and key count of a range without scanning it. */
final class RangeEstimates {
  /** Greater than every key; stands for "unbounded" where RocksDB requires a bound. */
  private static final byte[] PAST_ALL_KEYS = pastAllKeys();

  /**
   * A file that holds less than this fraction of the range is not sampled. This excludes most L0
   * files, which overlap every region.
   */
  private static final double MIN_SAMPLED_SHARE = 0.01;

  private final RocksDB database;
  private final RocksMetrics metrics;
  private final SstCatalog catalog;

  RangeEstimates(RocksDB database, RocksMetrics metrics, SstCatalog catalog) {
    this.catalog = catalog;
    this.database = database;
    this.metrics = metrics;
  }

  /** Converts an end key, where empty means unbounded, to one that RocksDB accepts. */
  static byte[] bound(byte[] end) {
    return end.length == 0 ? PAST_ALL_KEYS : end;
  }

  private static byte[] pastAllKeys() {
    byte[] key = new byte[64];
    Arrays.fill(key, (byte) 0xFF);
    return key;
  }

  /**
   * Estimates the range's uncompressed size, which is how TiKV measures regions. RocksDB's estimate
   * omits blob files, so the range is assumed to have the same fraction of them as of the SST
   * files.
   */
  long bytes(Cf cf, ColumnFamilyHandle family, byte[] start, byte[] end) throws RocksDBException {
    long inMemory = size(database, family, start, end, SizeApproximationFlag.INCLUDE_MEMTABLES);
    long inFiles = fileBytes(family, start, end);
    long blobs = inFiles == 0 ? 0 : metrics.liveBlobBytes(cf);
    if (blobs > 0) {
      long allFiles = allFileBytes(database, family);
      blobs = Math.round(blobs * Math.min(1, inFiles / (double) Math.max(1, allFiles)));
    }
    return inMemory + prorate(family, start, end, inFiles, SstSummary::rawBytes) + blobs;
  }

  /** The range's on-disk size in SST files. */
  long fileBytes(ColumnFamilyHandle family, byte[] start, byte[] end) {
    return size(database, family, start, end, SizeApproximationFlag.INCLUDE_FILES);
  }

  CompactionCost cost(ColumnFamilyHandle family, byte[] start, byte[] end) {
    long wholeFiles =
        catalog.files(family, start, end).stream()
            .mapToLong(file -> catalog.summary(file.name()).fileBytes())
            .sum();
    return new CompactionCost(fileBytes(family, start, end), wholeFiles);
  }

  /** Estimates the number of the range's entries in memtables. */
  long keysInMemory(ColumnFamilyHandle family, byte[] start, byte[] end) {
    try (Slice from = new Slice(start);
        Slice to = new Slice(bound(end))) {
      return database.getApproximateMemTableStats(family, new Range(from, to)).count;
    }
  }

  /** Estimates the number of the range's entries, excluding tombstones. */
  long keys(ColumnFamilyHandle family, byte[] start, byte[] end) {
    return keysInMemory(family, start, end)
        + prorate(family, start, end, fileBytes(family, start, end), SstSummary::puts);
  }

  /**
   * Estimates the range's share of a file property. Files entirely within the range count in full.
   * The range's remaining on-disk bytes are divided among the partly overlapping files, and scaled
   * by each file's ratio of the property to its size.
   */
  private long prorate(
      ColumnFamilyHandle family,
      byte[] start,
      byte[] end,
      long fileBytes,
      ToLongFunction<SstSummary> property) {
    if (fileBytes == 0) {
      return 0;
    }
    double total = 0;
    long restBytes = fileBytes;
    List<Sst> partial = new ArrayList<>();
    for (Sst file : catalog.files(family, start, end)) {
      if (file.isWithin(start, end)) {
        SstSummary whole = catalog.summary(file.name());
        total += property.applyAsLong(whole);
        restBytes -= whole.fileBytes();
      } else {
        partial.add(file);
      }
    }
    double[] weights =
        partial.stream().mapToDouble(file -> weight(family, file, start, end)).toArray();
    double allWeights = Arrays.stream(weights).sum();
    for (int i = 0; i < weights.length && restBytes > 0; i++) {
      if (weights[i] > 0) {
        Sst file = partial.get(i);
        SstSummary whole = catalog.summary(file.name());
        double bytes = restBytes * weights[i] / allWeights;
        SstSummary typical =
            bytes < MIN_SAMPLED_SHARE * fileBytes ? whole : catalog.typical(file, start, end);
        double rate = property.applyAsLong(typical) / (double) Math.max(1, typical.fileBytes());
        total += Math.min(rate * bytes, property.applyAsLong(whole));
      }
    }
    return Math.round(total);
  }

  /**
   * Estimates how many of a file's bytes are in the range. RocksDB measures only all levels
   * together, so the file is assumed to have the same distribution.
   */
  private double weight(ColumnFamilyHandle family, Sst file, byte[] start, byte[] end) {
    byte[] past = Bytes.next(file.largest());
    byte[] from = Bytes.compare(start, file.smallest()) > 0 ? start : file.smallest();
    long overlap = fileBytes(family, from, Bytes.smallerEnd(end, past));
    long span = catalog.spanBytes(file.name(), () -> fileBytes(family, file.smallest(), past));
    return catalog.summary(file.name()).fileBytes()
        * Math.min(1, overlap / (double) Math.max(1, span));
  }

  /**
   * Returns the total size of the live SST files. This avoids RocksDB's size properties, which sum
   * the files under its mutex.
   */
  static long allFileBytes(RocksDB database, ColumnFamilyHandle family) {
    return size(database, family, Bytes.EMPTY, Bytes.EMPTY, SizeApproximationFlag.INCLUDE_FILES);
  }

  private static long size(
      RocksDB database,
      ColumnFamilyHandle family,
      byte[] start,
      byte[] end,
      SizeApproximationFlag what) {
    try (Slice from = new Slice(start);
        Slice to = new Slice(bound(end))) {
      return database.getApproximateSizes(family, List.of(new Range(from, to)), what)[0];
    }
  }
}
