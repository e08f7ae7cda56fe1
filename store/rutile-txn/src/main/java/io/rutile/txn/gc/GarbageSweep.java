package io.rutile.txn.gc;

import io.rutile.region.Modify;
import io.rutile.region.RegionSnapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds a region's garbage, one batch at a time. Stateless and thread-safe. */
@FunctionalInterface
public interface GarbageSweep {
  /** Size at which a batch of deletions is written. */
  long MAX_BATCH_BYTES = 512 << 10;

  /**
   * What counts as garbage, and the limits of one batch.
   *
   * @param safePoint the GC safe point; all readers are at or above it
   * @param nowSeconds the Unix time, for values that expire
   * @param maxKeys the maximum number of keys with deletions
   * @param maxBytes the maximum size of the deletions
   * @param maxScanned the maximum number of records to scan, which bounds how long the snapshot is
   *     held
   */
  record Params(long safePoint, long nowSeconds, int maxKeys, long maxBytes, long maxScanned) {}

  /**
   * One batch.
   *
   * @param modifies the deletions, which may be applied in one write
   * @param bytes the size of {@code modifies}
   * @param next the key at which the next batch starts; null if the region is done
   * @param scanned the number of records scanned
   * @param removed the number of records removed
   * @param nextGarbageTs the lowest safe point at which a kept record becomes garbage; {@link
   *     io.rutile.base.codec.TimeStamp#MAX} if no record becomes garbage without another write
   */
  record Batch(
      List<Modify> modifies,
      long bytes,
      byte @Nullable [] next,
      long scanned,
      long removed,
      long nextGarbageTs)
      implements LocalRemover.Removal {}

  /**
   * Scans the region from the encoded key {@code from}.
   *
   * @throws io.rutile.base.error.CorruptionException if a record cannot be read
   */
  Batch next(RegionSnapshot snapshot, byte[] from, Params params);
}
