package io.rutile.pd.recovery;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.recovery.RangeSource.Copy;
import io.rutile.proto.pdpb.RangeReport;
import io.rutile.proto.pdpb.StoreReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Selects the surviving copy from which unsafe recovery restores each lost key: the newest copy
 * that is not corrupt, or else the newest corrupt copy. Corrupt copies are avoided because a region
 * created on unreadable data could never be replicated.
 *
 * <p>A store quarantines the whole key range of a corrupt file, which is far more than the bad
 * block, while an older copy is certain to lack writes. So an older copy is preferred to a
 * quarantined copy only after the store has failed to read the quarantined copy.
 *
 * <p>If another store also has a copy, the chosen store verifies its copy by reading it in two
 * cases: either copy is quarantined, or the store has verified only a few ranges so far.
 *
 * <p>Guarded by the lock of {@link UnsafeRecovery}.
 */
final class CopySelector {
  /**
   * The number of ranges per store that are verified without a sign of corruption. Verifying all of
   * a large store would take hours.
   */
  private static final int MAX_SPOT_CHECKS = 32;

  /** What one store has reported during this recovery. */
  private static final class StoreHealth {
    final KeyRanges unchecked = new KeyRanges(List.of(KeyRange.ALL));
    final KeyRanges usable = new KeyRanges(List.of(KeyRange.ALL));
    List<KeyRange> quarantined = List.of();
    int verifiedRangeCount;
    boolean isDiskFull;
  }

  private final Map<Long, StoreHealth> stores = new TreeMap<>();

  void onReports(Map<Long, StoreReport> reports, ClusterImage image) {
    reports.forEach((store, report) -> {
      StoreHealth health = health(store);
      RangeReport ranges = report.getRanges();
      health.quarantined = ranges.getQuarantinedList().stream().map(KeyRanges::of).toList();
      StoreInfo info = image.store(store);
      health.isDiskFull = info != null && info.refusesWrites();
      health.verifiedRangeCount += ranges.getIntactCount() + ranges.getCorruptCount();
      ranges.getIntactList().forEach(range -> health.unchecked.subtract(KeyRanges.of(range)));
      for (var range : ranges.getCorruptList()) {
        health.unchecked.subtract(KeyRanges.of(range));
        health.usable.subtract(KeyRanges.of(range));
      }
    });
  }

  /**
   * Selects a source for every key in {@code gaps}, the ranges that no working region serves.
   * Returns the sources in key order.
   */
  List<RangeSource> choose(List<KeyRange> gaps, List<Copy> copies) {
    List<Copy> ranked =
        copies.stream()
            .sorted(
                Copy.OLDEST_FIRST
                    .reversed()
                    .thenComparing(copy -> penalty(copy.storeId(), copy.range())))
            .toList();
    KeyRanges remaining = new KeyRanges(gaps);
    List<RangeSource> sources = new ArrayList<>();
    for (Copy copy : ranked) {
      for (KeyRange usable : health(copy.storeId()).usable.within(copy.range())) {
        remaining.subtract(usable).forEach(range -> sources.add(new RangeSource(range, copy)));
      }
    }
    sources.addAll(RangeSource.choose(remaining.all(), ranked));
    sources.sort(Comparator.comparing(source -> source.range().start(), Bytes.ORDER));
    return sources;
  }

  /** The ranges, by store, to verify before they are chosen over another store's copy. */
  Map<Long, List<KeyRange>> requiredChecks(List<KeyRange> gaps, List<Copy> copies) {
    Map<Long, List<KeyRange>> checks = new TreeMap<>();
    for (RangeSource source : choose(gaps, copies)) {
      Copy copy = source.copy();
      if (copy != null) {
        checks
            .computeIfAbsent(copy.storeId(), _ -> new ArrayList<>())
            .addAll(health(copy.storeId()).unchecked.within(source.range()));
      }
    }
    checks.values().removeIf(List::isEmpty);
    checks.replaceAll((store, selected) -> rangesToVerify(store, selected, copies));
    checks.values().removeIf(List::isEmpty);
    return checks;
  }

  private List<KeyRange> rangesToVerify(long store, List<KeyRange> selected, List<Copy> copies) {
    KeyRanges remaining = new KeyRanges(selected);
    List<KeyRange> ranges = new ArrayList<>();
    for (Copy other : copies) {
      if (other.storeId() == store) {
        continue;
      }
      for (KeyRange range : remaining.within(other.range())) {
        if (isQuarantined(store, range)
            || isQuarantined(other.storeId(), other.range())
            || health(store).verifiedRangeCount + ranges.size() < MAX_SPOT_CHECKS) {
          ranges.addAll(remaining.subtract(range));
        }
      }
    }
    return ranges;
  }

  /** Describes each corrupt copy that is skipped in favor of an older one. */
  List<String> skippedCorruptCopies(List<KeyRange> gaps, List<Copy> copies) {
    List<Copy> corrupt =
        copies.stream()
            .filter(copy ->
                !health(copy.storeId()).usable.within(copy.range()).equals(List.of(copy.range())))
            .toList();
    List<String> lines = new ArrayList<>();
    for (RangeSource source : choose(gaps, copies)) {
      Copy chosen = source.copy();
      for (Copy copy : corrupt) {
        if (chosen != null
            && copy.range().overlaps(source.range())
            && Copy.OLDEST_FIRST.compare(copy, chosen) > 0) {
          lines.add("region " + copy.remnant().getRegion().getId() + " on store " + copy.storeId());
        }
      }
    }
    return lines.stream().distinct().toList();
  }

  /** Formats a source as a line of the recovery plan. */
  String describe(RangeSource source) {
    StringBuilder line = new StringBuilder(source.describe());
    KeyRange range = source.range();
    Copy copy = source.copy();
    if (copy != null && !unverifiedQuarantined(copy.storeId(), range).isEmpty()) {
      line.append("; this only copy may be corrupt");
    }
    stores.forEach((store, health) -> {
      if (!health.usable.within(range).equals(List.of(range))) {
        line.append("; the copy on store ").append(store).append(" is corrupt");
      }
    });
    return line.toString();
  }

  /** A penalty that breaks ties between stores; lower is better. */
  int penalty(long store, KeyRange range) {
    return (isQuarantined(store, range) ? 2 : 0) + (health(store).isDiskFull ? 1 : 0);
  }

  private boolean isQuarantined(long store, KeyRange range) {
    return health(store).quarantined.stream().anyMatch(range::overlaps);
  }

  private List<KeyRange> unverifiedQuarantined(long store, KeyRange range) {
    return health(store).unchecked.within(range).stream()
        .filter(keys -> isQuarantined(store, keys))
        .toList();
  }

  private StoreHealth health(long store) {
    return stores.computeIfAbsent(store, _ -> new StoreHealth());
  }
}
