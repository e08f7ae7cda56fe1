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
  private static final double MIN_SAMPLED_FRACTION = 0.01;

  /**
   * Nor is a file that holds less than this of the range on disk. Sampling takes milliseconds, and
   * each new leader measures its region. Even compressed a hundredfold, such a part is only 5% of a
   * region of the default size.
   */
  private static final long MIN_SAMPLED_OVERLAP_BYTES = 128 << 10;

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
  long bytes(Cf cf, ColumnFamilyHandle cfHandle, byte[] start, byte[] end) throws RocksDBException {
    long memtableBytes =
        size(database, cfHandle, start, end, SizeApproximationFlag.INCLUDE_MEMTABLES);
    long sstBytes = fileBytes(cfHandle, start, end);
    long blobBytes = sstBytes == 0 ? 0 : metrics.liveBlobBytes(cf);
    if (blobBytes > 0) {
      long totalSstBytes = allFileBytes(database, cfHandle);
      blobBytes =
          Math.round(blobBytes * Math.min(1, sstBytes / (double) Math.max(1, totalSstBytes)));
    }
    return memtableBytes
        + prorate(cfHandle, start, end, sstBytes, SstSummary::rawBytes)
        + blobBytes;
  }

  /** The range's on-disk size in SST files. */
  long fileBytes(ColumnFamilyHandle cfHandle, byte[] start, byte[] end) {
    return size(database, cfHandle, start, end, SizeApproximationFlag.INCLUDE_FILES);
  }

  CompactionCost cost(ColumnFamilyHandle cfHandle, byte[] start, byte[] end) {
    long overlappingFileBytes =
        catalog.files(cfHandle, start, end).stream()
            .mapToLong(file -> catalog.summary(file.name()).fileBytes())
            .sum();
    return new CompactionCost(fileBytes(cfHandle, start, end), overlappingFileBytes);
  }

  /** Estimates the number of the range's entries in memtables. */
  long keysInMemory(ColumnFamilyHandle cfHandle, byte[] start, byte[] end) {
    try (Slice from = new Slice(start);
        Slice to = new Slice(bound(end))) {
      return database.getApproximateMemTableStats(cfHandle, new Range(from, to)).count;
    }
  }

  /** Estimates the number of the range's entries, excluding the tombstones in SST files. */
  long keys(ColumnFamilyHandle cfHandle, byte[] start, byte[] end) {
    return keysInMemory(cfHandle, start, end)
        + prorate(cfHandle, start, end, fileBytes(cfHandle, start, end), SstSummary::puts);
  }

  /**
   * Estimates the range's share of a file property. Files entirely within the range count in full.
   * The range's remaining on-disk bytes are divided among the partly overlapping files, and scaled
   * by each file's ratio of the property to its size.
   */
  private long prorate(
      ColumnFamilyHandle cfHandle,
      byte[] start,
      byte[] end,
      long fileBytes,
      ToLongFunction<SstSummary> property) {
    if (fileBytes == 0) {
      return 0;
    }
    double total = 0;
    long remainingBytes = fileBytes;
    List<Sst> partialFiles = new ArrayList<>();
    for (Sst file : catalog.files(cfHandle, start, end)) {
      if (file.isWithin(start, end)) {
        SstSummary fileSummary = catalog.summary(file.name());
        total += property.applyAsLong(fileSummary);
        remainingBytes -= fileSummary.fileBytes();
      } else {
        partialFiles.add(file);
      }
    }
    double[] weights =
        partialFiles.stream().mapToDouble(file -> weight(cfHandle, file, start, end)).toArray();
    double totalWeight = Arrays.stream(weights).sum();
    for (int i = 0; i < weights.length && remainingBytes > 0; i++) {
      if (weights[i] > 0) {
        Sst file = partialFiles.get(i);
        SstSummary fileSummary = catalog.summary(file.name());
        double bytes = remainingBytes * weights[i] / totalWeight;
        SstSummary sample =
            bytes < Math.max(MIN_SAMPLED_OVERLAP_BYTES, MIN_SAMPLED_FRACTION * fileBytes)
                ? fileSummary
                : catalog.summaryForRange(file, start, end);
        double rate = property.applyAsLong(sample) / (double) Math.max(1, sample.fileBytes());
        total += Math.min(rate * bytes, property.applyAsLong(fileSummary));
      }
    }
    return Math.round(total);
  }

  /**
   * Estimates how many of a file's bytes are in the range. RocksDB reports sizes only for all
   * levels together, so the file's keys are assumed to be distributed like those of the whole CF.
   */
  private double weight(ColumnFamilyHandle cfHandle, Sst file, byte[] start, byte[] end) {
    byte[] fileEnd = Bytes.next(file.largest());
    byte[] from = Bytes.compare(start, file.smallest()) > 0 ? start : file.smallest();
    long overlap = fileBytes(cfHandle, from, Bytes.smallerEnd(end, fileEnd));
    long span = catalog.spanBytes(file.name(), () -> fileBytes(cfHandle, file.smallest(), fileEnd));
    return catalog.summary(file.name()).fileBytes()
        * Math.min(1, overlap / (double) Math.max(1, span));
  }

  /**
   * Returns the total size of the live SST files. This avoids RocksDB's size properties, which sum
   * the files under its mutex.
   */
  static long allFileBytes(RocksDB database, ColumnFamilyHandle cfHandle) {
    return size(database, cfHandle, Bytes.EMPTY, Bytes.EMPTY, SizeApproximationFlag.INCLUDE_FILES);
  }

  private static long size(
      RocksDB database,
      ColumnFamilyHandle cfHandle,
      byte[] start,
      byte[] end,
      SizeApproximationFlag flag) {
    try (Slice from = new Slice(start);
        Slice to = new Slice(bound(end))) {
      return database.getApproximateSizes(cfHandle, List.of(new Range(from, to)), flag)[0];
    }
  }
}
