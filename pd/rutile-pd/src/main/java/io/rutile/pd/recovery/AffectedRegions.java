package io.rutile.pd.recovery;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.MemComparable;
import io.rutile.base.codec.Numbers;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.metapb.Region;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the data that may be incomplete after an unsafe recovery, for the administrator to
 * check: table IDs, meta regions, and regions that were recreated empty. Guarded by its owner.
 */
final class AffectedRegions {
  private static final int TABLE_KEY_LENGTH = 1 + Long.BYTES;

  private static final KeyRange META_KEYS = KeyRange.withPrefix(new byte[] {'m'});

  /** The keys of non-negative table IDs. */
  private static final KeyRange TABLE_KEYS =
      new KeyRange(
          Arrays.copyOf(new byte[] {'t', (byte) 0x80}, TABLE_KEY_LENGTH), new byte[] {'u'});

  private final Set<Long> metaRegions = new TreeSet<>();
  private final RangeSet<Long> tables = TreeRangeSet.create();
  private final Set<Long> created = new TreeSet<>();

  /**
   * A range that spans the regions added since {@link #recordPossibleDataLoss} last reported
   * possible data loss; null if there are none.
   */
  private @Nullable KeyRange unrecordedRange;

  void add(Region region) {
    KeyRange encoded = KeyRanges.of(region);
    unrecordedRange = unrecordedRange == null ? encoded : unrecordedRange.span(encoded);
    KeyRange keys = new KeyRange(decodeKey(encoded.start()), decodeKey(encoded.end()));
    if (keys.overlaps(META_KEYS)) {
      metaRegions.add(region.getId());
    }
    KeyRange rows = keys.intersection(TABLE_KEYS);
    if (!rows.isEmpty()) {
      tables.add(tablesOf(rows));
    }
  }

  private static Range<Long> tablesOf(KeyRange rows) {
    long first = tableOf(rows.start());
    if (rows.end()[0] != 't' || tableOf(rows.end()) == Long.MAX_VALUE) {
      return Range.atLeast(first);
    }
    return Range.closedOpen(
        first, tableOf(rows.end()) + (rows.end().length > TABLE_KEY_LENGTH ? 1 : 0));
  }

  private static long tableOf(byte[] key) {
    return Numbers.getLong(Arrays.copyOf(key, TABLE_KEY_LENGTH), 1) ^ Long.MIN_VALUE;
  }

  /** Decodes a region boundary. RawKV boundaries are not encoded, and are returned unchanged. */
  private static byte[] decodeKey(byte[] encoded) {
    try {
      return MemComparable.decode(encoded);
    } catch (CorruptionException e) {
      return encoded;
    }
  }

  void recordPossibleDataLoss(RecoveryCluster cluster) {
    if (unrecordedRange != null) {
      cluster.recordPossibleDataLoss(unrecordedRange);
      unrecordedRange = null;
    }
  }

  void addCreated(Region region) {
    add(region);
    created.add(region.getId());
  }

  List<String> describe() {
    List<String> lines = new ArrayList<>();
    if (!metaRegions.isEmpty()) {
      lines.add("affected meta regions: " + join(metaRegions));
    }
    if (!tables.isEmpty()) {
      lines.add(
          "affected table ids: "
              + tables.asRanges().stream()
                  .map(AffectedRegions::describe)
                  .collect(Collectors.joining(", ")));
    }
    lines.add(
        created.isEmpty()
            ? "no newly created empty regions"
            : "newly created empty regions: " + join(created));
    return lines;
  }

  private static String describe(Range<Long> ids) {
    long first = ids.lowerEndpoint();
    if (!ids.hasUpperBound()) {
      return first + " and above";
    }
    long last = ids.upperEndpoint() - 1;
    return first == last ? String.valueOf(first) : first + " to " + last;
  }

  private static String join(Set<Long> ids) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }
}
