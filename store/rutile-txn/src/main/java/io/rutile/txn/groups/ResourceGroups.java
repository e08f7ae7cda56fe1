package io.rutile.txn.groups;

import io.rutile.base.clock.Clock;
import io.rutile.base.clock.Timers;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.ResourceControlContext;
import io.rutile.proto.resourcemanager.ResourceGroup;
import io.rutile.txn.pool.Priority;
import io.rutile.txn.pool.Share;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Assigns each request a priority. The priority of its resource group applies, unless the request
 * overrides it, as TiDB does to cool down a runaway query. {@code Context.priority} applies among
 * requests of medium priority, and while no groups are known.
 *
 * <p>Groups of equal priority share the read pool in proportion to their RU rates, within a factor
 * of {@value #WEIGHT_RANGE}. A group without a limit gets the same weight as the limited group with
 * the highest rate.
 *
 * <p>A request is background work if its group, or else the default group, lists the last part of
 * {@code Context.request_source} among its background job types. Thread-safe.
 */
public final class ResourceGroups {
  private static final String DEFAULT = "default";
  private static final int MIN_MEDIUM_RANK = 6;
  private static final int MIN_HIGH_RANK = 11;
  private static final int MEDIUM = 8;
  private static final int WEIGHT_RANGE = 8;

  /** The RU rate that TiDB and PD use to mean "no limit". */
  private static final long UNLIMITED_RATE = Integer.MAX_VALUE;

  /**
   * The scheduling settings of a group.
   *
   * @param rank the group's priority, from 1 (lowest) to 16
   * @param jobs the group's background job types
   */
  private record Group(long rank, Set<String> jobs, Share share) {
    static final Group NONE = new Group(MEDIUM, Set.of(), Share.DEFAULT);
  }

  /**
   * All groups by name.
   *
   * @param fallback the group to use for unknown names
   * @param hasNonDefault whether there are several groups, or one with a priority or background
   *     jobs
   */
  private record Groups(Map<String, Group> byName, Group fallback, boolean hasNonDefault) {
    static final Groups NONE = new Groups(Map.of(), Group.NONE, false);

    Group of(String name) {
      return byName.getOrDefault(name, fallback);
    }
  }

  private final BackgroundQuota quota;
  private volatile Groups groups = Groups.NONE;

  /**
   * @param cores the CPU cores that this store may use
   */
  public ResourceGroups(Clock clock, Timers timers, int cores, MetricRegistry metrics) {
    this.quota = new BackgroundQuota(clock, timers, cores, metrics);
  }

  /** Replaces the known groups. */
  public void update(List<ResourceGroup> resourceGroups) {
    Set<String> jobs = Set.of();
    long limitPercent = 0;
    for (ResourceGroup group : resourceGroups) {
      if (group.getName().equalsIgnoreCase(DEFAULT)) {
        jobs = Set.copyOf(group.getBackgroundSettings().getJobTypesList());
        limitPercent = group.getBackgroundSettings().getUtilizationLimit();
      }
    }
    Map<String, Group> byName = new HashMap<>();
    boolean hasNonDefault = resourceGroups.size() > 1;
    Map<Priority, Long> maxRates = new EnumMap<>(Priority.class);
    for (ResourceGroup group : resourceGroups) {
      maxRates.merge(toPriority(rankOf(group), Priority.NORMAL), rateOf(group), Math::max);
    }
    for (ResourceGroup group : resourceGroups) {
      String name = group.getName().toLowerCase(Locale.ROOT);
      long rank = rankOf(group);
      double rate = rateOf(group);
      double weight =
          rate == 0 ? 1 : rate / maxRates.getOrDefault(toPriority(rank, Priority.NORMAL), 1L);
      Group current =
          new Group(
              rank,
              group.hasBackgroundSettings()
                  ? Set.copyOf(group.getBackgroundSettings().getJobTypesList())
                  : jobs,
              new Share(name, Math.max(weight, 1.0 / WEIGHT_RANGE)));
      byName.put(name, current);
      hasNonDefault |= rank < MIN_MEDIUM_RANK || rank >= MIN_HIGH_RANK || !current.jobs.isEmpty();
    }
    groups = new Groups(byName, byName.getOrDefault(DEFAULT, Group.NONE), hasNonDefault);
    quota.setLimit(limitPercent);
  }

  private static long rankOf(ResourceGroup group) {
    return group.getPriority() == 0 ? MEDIUM : Integer.toUnsignedLong(group.getPriority());
  }

  /** The group's limit in RU per second; 0 for none. */
  private static long rateOf(ResourceGroup group) {
    long rate = group.getRUSettings().getRU().getSettings().getFillRate();
    return rate < 0 || rate >= UNLIMITED_RATE ? 0 : rate;
  }

  /** Adjusts the background quota to the whole store's CPU utilization, from 0 to 1. */
  public void adjust(double load) {
    quota.adjust(load);
  }

  public BackgroundQuota quota() {
    return quota;
  }

  /** The cores that background work may use. */
  double limit() {
    return quota.rate();
  }

  public TaskPriority priorityOf(Context context) {
    Groups current = groups;
    Priority requested = Priority.of(context.getPriority());
    if (current == Groups.NONE) {
      return new TaskPriority(requested, false);
    }
    ResourceControlContext control = context.getResourceControlContext();
    long rank = control.getOverridePriority();
    if (!current.hasNonDefault) {
      return new TaskPriority(rank == 0 ? requested : toPriority(rank, requested), false);
    }
    Group group = current.of(control.getResourceGroupName());
    return new TaskPriority(
        toPriority(rank == 0 ? group.rank : rank, requested),
        isBackground(group, context),
        group.share);
  }

  private static Priority toPriority(long rank, Priority requested) {
    return rank < MIN_MEDIUM_RANK ? Priority.LOW : rank < MIN_HIGH_RANK ? requested : Priority.HIGH;
  }

  private static boolean isBackground(Group group, Context context) {
    String source = context.getRequestSource();
    return !source.isEmpty() && group.jobs.contains(source.substring(source.lastIndexOf('_') + 1));
  }
}
