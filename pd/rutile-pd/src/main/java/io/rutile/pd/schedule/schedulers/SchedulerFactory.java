package io.rutile.pd.schedule.schedulers;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Schedulers by PD's names. Stateless. */
public final class SchedulerFactory {
  /** Those that run unless they were removed. */
  public static final List<String> DEFAULTS =
      List.of(
          BalanceLeaderScheduler.NAME,
          BalanceRegionScheduler.NAME,
          BalanceHotRegionScheduler.NAME,
          EvictSlowStoreScheduler.NAME,
          EvictStoppingStoreScheduler.NAME);

  private static final Map<String, Function<Map<String, ?>, Scheduler>> MAKERS =
      Map.ofEntries(
          Map.entry(BalanceLeaderScheduler.NAME, BalanceLeaderScheduler::new),
          Map.entry(BalanceRegionScheduler.NAME, BalanceRegionScheduler::new),
          Map.entry(BalanceHotRegionScheduler.NAME, BalanceHotRegionScheduler::new),
          Map.entry(EvictSlowStoreScheduler.NAME, EvictSlowStoreScheduler::new),
          Map.entry(BalanceRangeScheduler.NAME, BalanceRangeScheduler::new),
          Map.entry(RestingScheduler.SLOW_TREND, RestingScheduler::slowTrend),
          Map.entry(RestingScheduler.WITNESS, RestingScheduler::witness),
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

  /** Field of the settings of schedulers for key ranges. */
  static final String RANGES = "ranges";

  private static final List<String> RANGED =
      List.of(
          BalanceLeaderScheduler.NAME,
          BalanceRegionScheduler.NAME,
          ShuffleLeaderScheduler.NAME,
          ShuffleRegionScheduler.NAME,
          RandomMergeScheduler.NAME);

  private SchedulerFactory() {}

  /** Whether the scheduler can be for some keys only. */
  public static boolean hasRanges(String name) {
    return RANGED.contains(name);
  }

  /** Settings of a scheduler for some keys only. */
  public static Map<String, Object> ranged(KeyRanges ranges) {
    return Map.of(RANGES, ranges.toJson());
  }

  /** Settings of a scheduler for named stores, with one more store or one less. */
  public static Map<String, Object> withStore(
      Map<String, ?> settings, long store, KeyRanges ranges) {
    return StoreRanges.parse(settings).with(store, ranges).toJson();
  }

  public static Map<String, Object> withoutStore(Map<String, ?> settings, long store) {
    return StoreRanges.parse(settings).without(store).toJson();
  }

  /** Of two schedulers that would undo each other's work, the other one; null when none would. */
  public static @Nullable String opponent(String name) {
    return switch (name) {
      case GrantHotRegionScheduler.NAME -> BalanceHotRegionScheduler.NAME;
      case BalanceHotRegionScheduler.NAME -> GrantHotRegionScheduler.NAME;
      default -> null;
    };
  }

  /** Whether a scheduler has to be told its settings when it is added. */
  public static boolean needsSettings(String name) {
    return name.equals(GrantHotRegionScheduler.NAME);
  }

  /** Whether the scheduler is for named stores. */
  public static boolean hasStores(String name) {
    return name.equals(EvictLeaderScheduler.NAME) || name.equals(GrantLeaderScheduler.NAME);
  }

  /**
   * @param settings in PD's JSON, as {@link Scheduler#settings()} gives them
   * @throws SchedulerException when there is no scheduler of that name
   */
  public static Scheduler create(String name, Map<String, ?> settings) {
    Function<Map<String, ?>, Scheduler> maker =
        name.startsWith(ScatterRangeScheduler.PREFIX + "-")
            ? ScatterRangeScheduler::new
            : MAKERS.get(name);
    if (maker == null) {
      throw new SchedulerException("unknown scheduler " + name);
    }
    return maker.apply(settings);
  }
}
