package io.rutile.pd.schedule.schedulers;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Creates schedulers by their PD names. Stateless. */
public final class SchedulerFactory {
  /** The schedulers that run unless they were removed. */
  public static final List<String> DEFAULTS =
      List.of(
          BalanceLeaderScheduler.NAME,
          BalanceRegionScheduler.NAME,
          BalanceHotRegionScheduler.NAME,
          EvictSlowStoreScheduler.NAME,
          EvictStoppingStoreScheduler.NAME);

  private static final Map<String, Function<Map<String, ?>, Scheduler>> CONSTRUCTORS =
      Map.ofEntries(
          Map.entry(BalanceLeaderScheduler.NAME, BalanceLeaderScheduler::new),
          Map.entry(BalanceRegionScheduler.NAME, BalanceRegionScheduler::new),
          Map.entry(BalanceHotRegionScheduler.NAME, BalanceHotRegionScheduler::new),
          Map.entry(EvictSlowStoreScheduler.NAME, EvictSlowStoreScheduler::new),
          Map.entry(BalanceRangeScheduler.NAME, BalanceRangeScheduler::new),
          Map.entry(NoOpScheduler.SLOW_TREND, NoOpScheduler::slowTrend),
          Map.entry(NoOpScheduler.WITNESS, NoOpScheduler::witness),
          Map.entry(
              EvictStoppingStoreScheduler.NAME, settings -> new EvictStoppingStoreScheduler()),
          Map.entry(EvictLeaderScheduler.NAME, EvictLeaderScheduler::new),
          Map.entry(GrantLeaderScheduler.NAME, GrantLeaderScheduler::new),
          Map.entry(GrantHotRegionScheduler.NAME, GrantHotRegionScheduler::new),
          Map.entry(
              LabelScheduler.NAME, settings -> new LabelScheduler(LabelScheduler.parse(settings))),
          Map.entry(ShuffleLeaderScheduler.NAME, ShuffleLeaderScheduler::new),
          Map.entry(ShuffleHotRegionScheduler.NAME, ShuffleHotRegionScheduler::new),
          Map.entry(ShuffleRegionScheduler.NAME, ShuffleRegionScheduler::new),
          Map.entry(RandomMergeScheduler.NAME, RandomMergeScheduler::new));

  /** The setting that lists a scheduler's key ranges. */
  static final String RANGES = "ranges";

  private static final List<String> RANGED =
      List.of(
          BalanceLeaderScheduler.NAME,
          BalanceRegionScheduler.NAME,
          ShuffleLeaderScheduler.NAME,
          ShuffleRegionScheduler.NAME,
          RandomMergeScheduler.NAME);

  private SchedulerFactory() {}

  /** Whether the scheduler can be limited to key ranges. */
  public static boolean hasRanges(String name) {
    return RANGED.contains(name);
  }

  /** The settings that limit a scheduler to these ranges. */
  public static Map<String, Object> settingsForRanges(KeyRanges ranges) {
    return Map.of(RANGES, ranges.toJson());
  }

  /** Returns the settings of a per-store scheduler with a store added. */
  public static Map<String, Object> withStore(
      Map<String, ?> settings, long store, KeyRanges ranges) {
    return withStores(settings, StoreRanges.parse(settings).with(store, ranges));
  }

  public static Map<String, Object> withoutStore(Map<String, ?> settings, long store) {
    return withStores(settings, StoreRanges.parse(settings).without(store));
  }

  private static Map<String, Object> withStores(Map<String, ?> settings, StoreRanges stores) {
    Map<String, Object> changed = new LinkedHashMap<>(settings);
    changed.putAll(stores.toJson());
    return changed;
  }

  /** The scheduler that would undo this one's work, or null. */
  public static @Nullable String conflicting(String name) {
    return switch (name) {
      case GrantHotRegionScheduler.NAME -> BalanceHotRegionScheduler.NAME;
      case BalanceHotRegionScheduler.NAME -> GrantHotRegionScheduler.NAME;
      default -> null;
    };
  }

  /** Whether the scheduler requires settings when it is added. */
  public static boolean needsSettings(String name) {
    return name.equals(GrantHotRegionScheduler.NAME);
  }

  /** Whether the scheduler applies to a configured set of stores. */
  public static boolean hasStores(String name) {
    return name.equals(EvictLeaderScheduler.NAME) || name.equals(GrantLeaderScheduler.NAME);
  }

  /**
   * @param settings the settings in the format of {@link Scheduler#settings()}
   * @throws SchedulerException if the name is unknown
   */
  public static Scheduler create(String name, Map<String, ?> settings) {
    Function<Map<String, ?>, Scheduler> constructor =
        name.startsWith(ScatterRangeScheduler.PREFIX + "-")
            ? ScatterRangeScheduler::new
            : CONSTRUCTORS.get(name);
    if (constructor == null) {
      throw new SchedulerException("unknown scheduler " + name);
    }
    return constructor.apply(settings);
  }
}
