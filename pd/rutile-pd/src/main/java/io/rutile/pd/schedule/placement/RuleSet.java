package io.rutile.pd.schedule.placement;

import com.google.common.collect.Lists;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.pd.config.ReplicationConfig;
import io.rutile.pd.core.RegionInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of placement rules, indexed by key range.
 *
 * <p>The rules' bounds cut the key space into segments, within which the same rules apply. The
 * rules are sorted by group and index. An overriding rule drops the earlier rules of its group, and
 * an overriding group drops all earlier groups. A region that spans a boundary has no rules until
 * the split checker has split it there.
 */
public final class RuleSet {
  public static final RuleSet EMPTY = new RuleSet(List.of(), Map.of());

  private final Map<String, RuleGroup> groups;
  private final List<PlacementRule> rules;
  private final Map<PlacementRule.Key, PlacementRule> byKey = new HashMap<>();
  private final RangeIndex<PlacementRule> index;

  /** The rules of every region, or null if they differ by key range. */
  private final @Nullable List<PlacementRule> uniform;

  /** Skips validation, for rules that passed it when they were stored. */
  RuleSet(Collection<PlacementRule> all, Map<String, RuleGroup> groups) {
    this.groups = new TreeMap<>(groups);
    List<PlacementRule> sorted = new ArrayList<>(all);
    sorted.sort(order());
    this.rules = List.copyOf(sorted);
    rules.forEach(rule -> byKey.put(rule.key(), rule));
    this.index =
        new RangeIndex<>(rules, rule -> List.of(new KeyRange(rule.startKey(), rule.endKey())));
    this.uniform = index.segmentCount() == 1 ? applyOverrides(index.at(Bytes.EMPTY)) : null;
  }

  /**
   * @throws PlacementException if some key range has no voter or leader, or several leaders
   */
  static RuleSet of(Collection<PlacementRule> rules, Map<String, RuleGroup> groups) {
    RuleSet set = new RuleSet(rules, groups);
    set.check();
    return set;
  }

  /** A single rule that is equivalent to the {@code replication} section. */
  public static RuleSet ofConfig(ReplicationConfig config) {
    return new RuleSet(List.of(PlacementRule.ofConfig(config)), Map.of());
  }

  private Comparator<PlacementRule> order() {
    return Comparator.comparingInt((PlacementRule rule) -> group(rule.groupId()).index())
        .thenComparing(PlacementRule::groupId)
        .thenComparingInt(PlacementRule::index)
        .thenComparing(PlacementRule::id);
  }

  private List<PlacementRule> applyOverrides(List<PlacementRule> covering) {
    List<PlacementRule> effective = new ArrayList<>();
    List<PlacementRule> groupRules = new ArrayList<>();
    String groupId = "";
    for (PlacementRule rule : covering) {
      if (!rule.groupId().equals(groupId)) {
        effective.addAll(groupRules);
        groupRules.clear();
        groupId = rule.groupId();
        if (group(groupId).override()) {
          effective.clear();
        }
      }
      if (rule.override()) {
        groupRules.clear();
      }
      groupRules.add(rule);
    }
    effective.addAll(groupRules);
    return List.copyOf(effective);
  }

  private void check() {
    for (int i = 0; i < index.segmentCount(); i++) {
      KeyRange keys = index.segment(i);
      List<PlacementRule> effective = at(keys.start());
      String range = "range {" + Bytes.hex(keys.start()) + ", " + Bytes.hex(keys.end()) + "}";
      if (effective.isEmpty()) {
        throw PlacementException.invalidRuleList("no rule for " + range);
      }
      long leaders = effective.stream().filter(r -> r.role() == RuleRole.LEADER).count();
      boolean hasVoter = effective.stream().anyMatch(r -> r.role() == RuleRole.VOTER);
      if (leaders > 1) {
        throw PlacementException.invalidRuleList("multiple leader replicas for " + range);
      }
      if (leaders == 0 && !hasVoter) {
        throw PlacementException.invalidRuleList("needs at least one leader or voter for " + range);
      }
    }
  }

  /** All rules, in the order in which they apply. */
  public List<PlacementRule> rules() {
    return rules;
  }

  public @Nullable PlacementRule rule(String groupId, String id) {
    return byKey.get(new PlacementRule.Key(groupId, id));
  }

  public List<PlacementRule> rulesInGroup(String groupId) {
    Comparator<RuleGroup> order =
        Comparator.comparingInt(RuleGroup::index).thenComparing(RuleGroup::id);
    List<RuleGroup> owners = Lists.transform(rules, rule -> group(rule.groupId()));
    int first = Collections.binarySearch(owners, group(groupId), order);
    if (first < 0) {
      return List.of();
    }
    int end = first + 1;
    while (first > 0 && rules.get(first - 1).groupId().equals(groupId)) {
      first--;
    }
    while (end < rules.size() && rules.get(end).groupId().equals(groupId)) {
      end++;
    }
    return rules.subList(first, end);
  }

  /** The configured group, or else one with the default settings. */
  public RuleGroup group(String id) {
    RuleGroup group = groups.get(id);
    return group == null ? RuleGroup.withDefaults(id) : group;
  }

  /** Groups that are configured or have a rule, by index and id. */
  public List<RuleGroup> groups() {
    Map<String, RuleGroup> all = new TreeMap<>(groups);
    rules.forEach(rule -> all.computeIfAbsent(rule.groupId(), RuleGroup::withDefaults));
    List<RuleGroup> sorted = new ArrayList<>(all.values());
    sorted.sort(Comparator.comparingInt(RuleGroup::index).thenComparing(RuleGroup::id));
    return sorted;
  }

  Map<String, RuleGroup> configuredGroups() {
    return groups;
  }

  /** The rules that apply to a key. */
  public List<PlacementRule> at(byte[] key) {
    return applyOverrides(index.at(key));
  }

  /** The rules that apply to a region; none while it spans a rule boundary. */
  public List<PlacementRule> of(RegionInfo region) {
    return uniform != null
        ? uniform
        : applyOverrides(index.coveringRange(region.startKey(), region.endKey()));
  }

  /** Boundaries of rules strictly between two keys; an empty end is unbounded. */
  public List<byte[]> boundariesWithin(byte[] start, byte[] end) {
    return index.boundariesWithin(start, end);
  }
}
