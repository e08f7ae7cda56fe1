package io.rutile.pd.core;

import io.rutile.pd.config.ScheduleConfig;

/** The leader and region scores of TiKV's PD, which the balance schedulers equalize. Stateless. */
public final class StoreScores {
  private static final double MIN_WEIGHT = 1e-6;
  private static final double GIB = 1 << 30;
  private static final double MIB = 1 << 20;

  /** The minimum free space to reserve. */
  private static final double RESERVED_GIB = 50;

  /** The factor by which a shortage of space amplifies the region size. */
  private static final double SPACE_FACTOR = 256;

  private static final double MAX_SCORE = 1 << 30;
  private static final double LOW_SPACE_PENALTY = 1e10;

  private StoreScores() {}

  /**
   * @param delta the influence of running operators, in the policy's unit
   */
  public static double leaderScore(
      StoreInfo store, StoreRegions regions, ScheduleConfig config, long delta) {
    double load =
        config.leaderSchedulePolicy().equals("size")
            ? regions.leaderSizeMib()
            : regions.leaderCount();
    return Math.max(0, load + delta) / Math.max(store.settings().leaderWeight(), MIN_WEIGHT);
  }

  /**
   * @param deltaMib the influence of running operators
   */
  public static double regionScore(
      StoreInfo store, StoreRegions regions, ScheduleConfig config, long deltaMib) {
    return regionScore(store, regions, config, deltaMib, store.freeSpace().meanBytes());
  }

  /** The region score that the store would have with the given free space. */
  public static double regionScore(
      StoreInfo store,
      StoreRegions regions,
      ScheduleConfig config,
      long deltaMib,
      double freeBytes) {
    return config.regionScoreFormulaVersion().equals("v1")
        ? scoreByThresholds(store, regions, config, deltaMib, freeBytes)
        : scoreBySpace(store, regions, config, deltaMib, freeBytes);
  }

  /**
   * Formula v1: scores by size while space is ample, by free space when it is low, and interpolates
   * in between.
   */
  private static double scoreByThresholds(
      StoreInfo store,
      StoreRegions regions,
      ScheduleConfig config,
      long deltaMib,
      double freeBytes) {
    double available = freeBytes / MIB;
    double capacity = store.stats().getCapacity() / MIB;
    double used = Math.max(0, capacity - available);
    double amplification =
        used < 1 || regions.regionSizeMib() == 0 ? 1 : regions.regionSizeMib() / used;
    double highBound = (1 - config.highSpaceRatio()) * capacity;
    double lowBound = (1 - config.lowSpaceRatio()) * capacity;
    double availableAfter = available - deltaMib / amplification;
    double size = regions.regionSizeMib() + deltaMib;
    double score;
    if (capacity < 1 || availableAfter >= highBound) {
      score = size;
    } else if (availableAfter <= lowBound) {
      score = MAX_SCORE - availableAfter;
    } else {
      double x1 = Math.max(0, (used + available - highBound) * amplification);
      double x2 = Math.max(x1 + 1, (used + available - lowBound) * amplification);
      double y2 = MAX_SCORE - lowBound;
      score = x1 + (y2 - x1) / (x2 - x1) * (size - x1);
    }
    return score / Math.max(store.settings().regionWeight(), MIN_WEIGHT);
  }

  /** Formula v2: weights the size more heavily as free space approaches the reserve. */
  private static double scoreBySpace(
      StoreInfo store,
      StoreRegions regions,
      ScheduleConfig config,
      long deltaMib,
      double freeBytes) {
    double available = freeBytes / GIB;
    double capacity = store.stats().getCapacity() / GIB;
    double size = Math.max(0, regions.regionSizeMib() + deltaMib);
    double reserve = Math.max(RESERVED_GIB, capacity * (1 - config.lowSpaceRatio()));
    double score;
    if (available >= capacity || capacity < 1) {
      score = size;
    } else if (available > reserve && capacity > reserve) {
      double steepness =
          (Math.log(capacity) - Math.log(available - reserve + 1))
              / (capacity - available + reserve - 1);
      score = (1 + SPACE_FACTOR * steepness) * size;
    } else {
      double penalty =
          available < reserve ? LOW_SPACE_PENALTY * (reserve - available) / reserve : 0;
      score = (1 + SPACE_FACTOR * Math.log(capacity) / capacity) * size + penalty;
    }
    return score / Math.max(store.settings().regionWeight(), MIN_WEIGHT);
  }
}
