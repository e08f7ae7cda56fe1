package io.rutile.pd.schedule.placement;

import io.rutile.pd.core.RegionInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of region label rules. A region has the labels of the rules whose range contains
 * all of it. The split checker splits regions that span a boundary.
 */
public final class RegionLabels {
  /**
   * The label that exempts a region from the merge checker, the leader, region and hot region
   * balancers, and the grant-hot-region scheduler.
   */
  public static final String SCHEDULE = "schedule";

  /** The label that keeps a region from being merged, except by an administrator. */
  public static final String MERGE = "merge_option";

  public static final String DENY = "deny";

  public static final RegionLabels EMPTY = new RegionLabels(List.of());

  private final Map<String, RegionLabelRule> byId = new LinkedHashMap<>();
  private final RangeIndex<RegionLabelRule> index;

  RegionLabels(Collection<RegionLabelRule> rules) {
    List<RegionLabelRule> sorted = new ArrayList<>(rules);
    sorted.sort(Comparator.comparingInt(RegionLabelRule::index).thenComparing(RegionLabelRule::id));
    sorted.forEach(rule -> byId.put(rule.id(), rule));
    this.index = new RangeIndex<>(sorted, RegionLabelRule::ranges);
  }

  /** All rules, by index and id. */
  public Collection<RegionLabelRule> rules() {
    return byId.values();
  }

  public @Nullable RegionLabelRule rule(String id) {
    return byId.get(id);
  }

  /** A region's labels; none while it spans a boundary. */
  public Map<String, String> of(RegionInfo region) {
    Map<String, String> labels = new LinkedHashMap<>();
    for (RegionLabelRule rule : index.coveringRange(region.startKey(), region.endKey())) {
      rule.labels().forEach(label -> labels.put(label.key(), label.value()));
    }
    return labels;
  }

  /** Whether the region's {@link #SCHEDULE} or {@link #MERGE} label is {@code deny}. */
  public boolean denies(RegionInfo region, String kind) {
    return DENY.equals(of(region).get(kind));
  }

  /** Boundaries of labels strictly between two keys; an empty end is unbounded. */
  public List<byte[]> boundariesWithin(byte[] start, byte[] end) {
    return index.boundariesWithin(start, end);
  }
}
