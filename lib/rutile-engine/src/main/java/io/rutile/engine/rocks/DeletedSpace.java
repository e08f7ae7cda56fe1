package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.SparseRange;
import io.rutile.engine.rocks.catalog.SstCatalog;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.SstFileMetaData;

/**
 * Finds the ranges whose disk space is held by deleted data, without reading any. RocksDB compacts
 * by level size, so tombstones in a range that gets no more writes might never meet what they
 * delete.
 *
 * <p>Range deletions, such as those of removed replicas, are noted as they are written. Point
 * tombstones are found in the SST files' metadata, so they are known after a restart too.
 *
 * <p>Called within the engine's gate, by any thread.
 */
final class DeletedSpace {
  /** A range is worth compacting when this share of its entries is deleted. */
  private static final double DELETED_SHARE = 0.2;

  /** It must also free this many bytes, or have this many tombstones, which slow down scans. */
  private static final long MIN_BYTES = 1 << 20;

  private static final long MIN_TOMBSTONES = 10_000;

  /** Files with the most tombstones that are weighed at a time, in each column family. */
  private static final int CANDIDATES = 16;

  private static final int MAX_NOTED = 4096;

  record Span(Cf cf, byte[] start, byte[] end) {
    SparseRange sparse(double deletedShare) {
      return new SparseRange(cf, new KeyRange(start, end), deletedShare);
    }
  }

  private record Garbage(SparseRange range, double bytes) {}

  private final SstCatalog catalog;
  private final ColumnFamilyHandle[] families;
  private final RangeEstimates estimates;
  private final Queue<Span> deletedRanges = new LinkedBlockingQueue<>(MAX_NOTED);

  DeletedSpace(SstCatalog catalog, ColumnFamilyHandle[] families, RangeEstimates estimates) {
    this.catalog = catalog;
    this.families = families;
    this.estimates = estimates;
  }

  /** A range that does not fit in the queue is left to RocksDB's own compactions. */
  void onRangeDeleted(Span range) {
    deletedRanges.offer(range);
  }

  /** The range that is most worth compacting. */
  Optional<SparseRange> worst() {
    for (Span range = deletedRanges.poll(); range != null; range = deletedRanges.poll()) {
      if (fileBytes(range) >= MIN_BYTES) {
        return Optional.of(range.sparse(1));
      }
    }
    List<Garbage> found = new ArrayList<>();
    for (Cf cf : Cf.data()) {
      for (SstFileMetaData file : catalog.mostTombstones(families[cf.ordinal()], CANDIDATES)) {
        Span span = new Span(cf, file.smallestKey(), Bytes.next(file.largestKey()));
        long entries = estimates.keys(families[cf.ordinal()], span.start(), span.end());
        double share = Math.min(1, file.numDeletions() / (double) Math.max(1, entries));
        double bytes = share * fileBytes(span);
        if (share >= DELETED_SHARE
            && (bytes >= MIN_BYTES || file.numDeletions() >= MIN_TOMBSTONES)) {
          found.add(new Garbage(span.sparse(share), bytes));
        }
      }
    }
    return found.stream().max(Comparator.comparingDouble(Garbage::bytes)).map(Garbage::range);
  }

  private long fileBytes(Span span) {
    return estimates.fileBytes(families[span.cf().ordinal()], span.start(), span.end());
  }
}
