package io.rutile.engine.rocks;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.SparseRange;
import io.rutile.engine.rocks.catalog.SstCatalog;
import io.rutile.engine.rocks.catalog.SstSummary;
import io.rutile.engine.rocks.ffi.LevelFiles.Sst;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;

/**
 * Finds the ranges whose disk space is taken up by deleted data, without scanning the data. RocksDB
 * compacts by level size, so tombstones in a range that gets no more writes might never be
 * compacted with the keys that they delete.
 *
 * <p>Range deletions, such as those of removed replicas, are recorded as they are written. Point
 * tombstones are found in the SST files' metadata, so they are also known after a restart.
 *
 * <p>Thread-safe; the caller must keep the engine open.
 */
final class DeletedSpace {
  /** A range is worth compacting when this fraction of its entries is deleted. */
  private static final double MIN_DELETED_FRACTION = 0.2;

  /**
   * The compaction must also free this many bytes, or remove this many tombstones, which slow down
   * scans.
   */
  private static final long MIN_BYTES = 1 << 20;

  private static final long MIN_TOMBSTONES = 10_000;

  /**
   * The maximum number of files that one pass over the SST files evaluates in each CF. Those with
   * the most tombstones are chosen.
   */
  private static final int MAX_CANDIDATES = 256;

  private static final int MAX_QUEUED_RANGES = 4096;

  record Span(Cf cf, byte[] start, byte[] end) {
    SparseRange toSparseRange(double deletedFraction) {
      return new SparseRange(cf, new KeyRange(start, end), deletedFraction);
    }
  }

  private record Candidate(Sst file, long puts, long tombstones) {}

  private record Garbage(Sst file, SparseRange range, double bytes) {}

  private final SstCatalog catalog;
  private final ColumnFamilyHandle[] cfHandles;
  private final RangeEstimates estimates;
  private final Queue<Span> deletedRanges = new LinkedBlockingQueue<>(MAX_QUEUED_RANGES);

  /** The remaining ranges of the current pass; null between passes. Guarded by {@code this}. */
  private @Nullable Iterator<Garbage> pass;

  DeletedSpace(SstCatalog catalog, ColumnFamilyHandle[] cfHandles, RangeEstimates estimates) {
    this.catalog = catalog;
    this.cfHandles = cfHandles;
    this.estimates = estimates;
  }

  /** Queues a deleted range. If the queue is full, it is left to RocksDB's own compactions. */
  void onRangeDeleted(Span range) {
    deletedRanges.offer(range);
  }

  /**
   * Returns the next range that is worth compacting: range deletions first, then those with the
   * most garbage. Each pass lists the files once, and ends by returning empty.
   */
  synchronized Optional<SparseRange> nextRange() {
    for (Span range = deletedRanges.poll(); range != null; range = deletedRanges.poll()) {
      if (fileBytes(range) >= MIN_BYTES) {
        return Optional.of(range.toSparseRange(1));
      }
    }
    if (pass == null) {
      pass = findGarbage();
    }
    while (pass.hasNext()) {
      Garbage garbage = pass.next();
      if (stillExists(garbage)) {
        return Optional.of(garbage.range());
      }
    }
    pass = null;
    return Optional.empty();
  }

  private Iterator<Garbage> findGarbage() {
    List<Garbage> found = new ArrayList<>();
    for (Cf cf : Cf.data()) {
      // RocksDB drops the tombstones of the last level by itself.
      List<Candidate> upperLevelFiles =
          catalog.upperLevelFiles(cfHandles[cf.ordinal()]).stream().map(this::candidate).toList();
      upperLevelFiles.stream()
          .filter(candidate -> candidate.tombstones() > 0)
          .sorted(Comparator.comparingLong(Candidate::tombstones).reversed())
          .limit(MAX_CANDIDATES)
          .filter(candidate ->
              candidate.tombstones()
                  >= MIN_DELETED_FRACTION * minPutsInRange(candidate, upperLevelFiles))
          .forEach(candidate -> estimateGarbage(cf, candidate).ifPresent(found::add));
    }
    found.sort(Comparator.comparingDouble(Garbage::bytes).reversed());
    return found.iterator();
  }

  private Candidate candidate(Sst file) {
    SstSummary summary = catalog.summary(file.name());
    return new Candidate(file, summary.puts(), summary.tombstones());
  }

  /**
   * A lower bound on the number of entries in a file's key range, computed from files that are
   * already listed. This is a cheap filter before {@link #estimateGarbage}, which lists the whole
   * range under RocksDB's mutex. For an L0 file, that range covers nearly every file.
   */
  private static long minPutsInRange(Candidate candidate, List<Candidate> listedFiles) {
    byte[] start = candidate.file().smallest();
    byte[] end = Bytes.next(candidate.file().largest());
    return listedFiles.stream()
        .filter(other -> other.file().isWithin(start, end))
        .mapToLong(Candidate::puts)
        .sum();
  }

  private Optional<Garbage> estimateGarbage(Cf cf, Candidate candidate) {
    Sst file = candidate.file();
    Span span = new Span(cf, file.smallest(), Bytes.next(file.largest()));
    long entries = estimates.keys(cfHandles[cf.ordinal()], span.start(), span.end());
    double fraction = Math.min(1, candidate.tombstones() / (double) Math.max(1, entries));
    double bytes = fraction * fileBytes(span);
    return fraction >= MIN_DELETED_FRACTION
            && (bytes >= MIN_BYTES || candidate.tombstones() >= MIN_TOMBSTONES)
        ? Optional.of(new Garbage(file, span.toSparseRange(fraction), bytes))
        : Optional.empty();
  }

  private boolean stillExists(Garbage garbage) {
    Sst file = garbage.file();
    return catalog.contains(
        cfHandles[garbage.range().cf().ordinal()], file.name(), file.smallest());
  }

  private long fileBytes(Span span) {
    return estimates.fileBytes(cfHandles[span.cf().ordinal()], span.start(), span.end());
  }
}
