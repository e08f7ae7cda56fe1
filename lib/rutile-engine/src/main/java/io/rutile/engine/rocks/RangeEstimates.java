package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionCost;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.catalog.SstSummary;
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
    long inMemory = size(family, start, end, SizeApproximationFlag.INCLUDE_MEMTABLES);
    long inFiles = fileBytes(family, start, end);
    long blobs = inFiles == 0 ? 0 : metrics.liveBlobBytes(cf);
    if (blobs > 0) {
      long allFiles = fileBytes(family, Bytes.EMPTY, Bytes.EMPTY);
      blobs = Math.round(blobs * Math.min(1, inFiles / (double) Math.max(1, allFiles)));
    }
    return inMemory + prorate(family, start, end, inFiles, SstSummary::rawBytes) + blobs;
  }

  /** Bytes of the range in SST files, as they are on disk. */
  long fileBytes(ColumnFamilyHandle family, byte[] start, byte[] end) {
    return size(family, start, end, SizeApproximationFlag.INCLUDE_FILES);
  }

  CompactionCost cost(ColumnFamilyHandle family, byte[] start, byte[] end) {
    return new CompactionCost(
        fileBytes(family, start, end), catalog.summary(family, start, end).fileBytes());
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

  /** The share of a property of the files that overlap the range, by the bytes it has of them. */
  private long prorate(
      ColumnFamilyHandle family,
      byte[] start,
      byte[] end,
      long fileBytes,
      ToLongFunction<SstSummary> property) {
    if (fileBytes == 0) {
      return 0;
    }
    SstSummary files = catalog.summary(family, start, end);
    return Math.round(
        property.applyAsLong(files) * (fileBytes / (double) Math.max(1, files.fileBytes())));
  }

  private long size(
      ColumnFamilyHandle family, byte[] start, byte[] end, SizeApproximationFlag what) {
    try (Slice from = new Slice(start);
        Slice to = new Slice(bound(end))) {
      return database.getApproximateSizes(family, List.of(new Range(from, to)), what)[0];
    }
  }
}
