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

/** How much a range of keys has, as far as that can be told without reading it. */
final class RangeEstimates {
  /** Above every key: stands for "no bound" where RocksDB wants one. */
  private static final byte[] PAST_ALL_KEYS = pastAllKeys();

  /** A file with less of the range is not sampled: those in level 0 overlap every region. */
  private static final double MIN_SAMPLED_SHARE = 0.01;

  private final RocksDB database;
  private final RocksMetrics metrics;
  private final SstCatalog catalog;

  RangeEstimates(RocksDB database, RocksMetrics metrics, SstCatalog catalog) {
    this.catalog = catalog;
    this.database = database;
    this.metrics = metrics;
  }

  /** The end of a range as RocksDB wants it, where an empty one is none. */
  static byte[] bound(byte[] end) {
    return end.length == 0 ? PAST_ALL_KEYS : end;
  }

  private static byte[] pastAllKeys() {
    byte[] key = new byte[64];
    Arrays.fill(key, (byte) 0xFF);
    return key;
  }

  /**
   * Uncompressed bytes, which is TiKV's unit for region sizes. Of blob files, which RocksDB leaves
   * out, the range has the same share as of the files with the keys.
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

  /** Bytes of the range in SST files, as they are on disk. */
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

  /** Entries in memtables, by RocksDB's estimate. */
  long keysInMemory(ColumnFamilyHandle family, byte[] start, byte[] end) {
    try (Slice from = new Slice(start);
        Slice to = new Slice(bound(end))) {
      return database.getApproximateMemTableStats(family, new Range(from, to)).count;
    }
  }

  /** Entries other than tombstones. */
  long keys(ColumnFamilyHandle family, byte[] start, byte[] end) {
    return keysInMemory(family, start, end)
        + prorate(family, start, end, fileBytes(family, start, end), SstSummary::puts);
  }

  /**
   * The range's share of a property of the files. Those that lie within the range count in full.
   * The rest of its bytes on disk is divided among the others, and converted at each one's own
   * rate.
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
   * About how many of a file's bytes lie in the range. RocksDB measures only all levels together,
   * so the file is taken to be spread like those.
   */
  private double weight(ColumnFamilyHandle family, Sst file, byte[] start, byte[] end) {
    byte[] past = Bytes.next(file.largest());
    byte[] from = Bytes.compare(start, file.smallest()) > 0 ? start : file.smallest();
    long overlap = fileBytes(family, from, Bytes.smallerEnd(end, past));
    long span = catalog.spanBytes(file.name(), () -> fileBytes(family, file.smallest(), past));
    return catalog.summary(file.name()).fileBytes()
        * Math.min(1, overlap / (double) Math.max(1, span));
  }

  /** Bytes of all live SST files. RocksDB's properties would add them up under its mutex. */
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
