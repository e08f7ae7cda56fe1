package io.rutile.pd.monitor;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.core.RegionInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The regions that share a problem. It counts all of them, and lists the first few. Filled in key
 * order by a {@link RegionSurvey}, and not changed afterwards.
 */
final class RegionTally {
  private static final int MAX_RANGES = 5;
  private static final int MAX_IDS = 200;

  private record Run(byte[] start, byte[] end, int regions) {}

  private final List<Run> runs = new ArrayList<>();
  private final List<Long> ids = new ArrayList<>();
  private final Set<Long> stores = new TreeSet<>();
  private int count;

  /** Adds a region whose problem is caused by {@code failedStores}. */
  void add(RegionInfo region, List<Long> failedStores) {
    count++;
    stores.addAll(failedStores);
    if (ids.size() < MAX_IDS) {
      ids.add(region.id());
    }
    if (!runs.isEmpty() && Arrays.equals(runs.getLast().end, region.startKey())) {
      Run run = runs.removeLast();
      runs.add(new Run(run.start, region.endKey(), run.regions + 1));
    } else if (runs.size() < MAX_RANGES) {
      runs.add(new Run(region.startKey(), region.endKey(), 1));
    }
  }

  int count() {
    return count;
  }

  List<Long> ids() {
    return ids;
  }

  Set<Long> stores() {
    return stores;
  }

  List<Finding.Range> ranges() {
    return runs.stream()
        .map(run -> new Finding.Range(Bytes.hex(run.start), Bytes.hex(run.end), run.regions))
        .toList();
  }
}
