package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.config.ScheduleConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.core.StoreRegions;
import io.rutile.pd.core.StoreScores;
import io.rutile.pd.schedule.operator.Influence;
import io.rutile.pd.schedule.plan.Planning;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Decides whether a balancing move is worthwhile. The source must still have the higher score after
 * allowing for running operators and a tolerance, so that a move is never followed by its reversal.
 * Stateless.
 */
final class Balance {
  /** The tolerated difference in leader count, on each side. */
  private static final long LEADER_TOLERANCE = 5;

  private static final double ADJUST_RATIO = 0.005;
  private static final double MIB = 1 << 20;
  private static final double MIN_TOLERANCE = 1;
  private static final long INFLUENCE_AMPLIFICATION = 5;

  /** A difference in free space below this share of a disk's capacity is noise. */
  private static final double FREE_SPACE_NOISE = 0.005;

  private Balance() {}

  /** The score once the running operators finish, by which stores are ranked. */
  static double leaderScore(ClusterImage image, StoreInfo store, Influence influence) {
    return leaderScoreWith(image, store, leaderInfluence(image, store, influence));
  }

  private static double leaderScoreWith(ClusterImage image, StoreInfo store, long delta) {
    return StoreScores.leaderScore(
        store, image.regions().onStore(store.id()), image.config().schedule(), delta);
  }

  private static long leaderInfluence(ClusterImage image, StoreInfo store, Influence influence) {
    Influence.OnStore pending = influence.of(store.id());
    boolean bySize = image.config().schedule().leaderSchedulePolicy().equals("size");
    return bySize ? pending.leaderSizeMib() : pending.leaders();
  }

  /**
   * The score of a leader transfer's source. A leader moves if this exceeds the target's score.
   * Transfers in flight at either store, in either direction, count against the move. Otherwise a
   * store that is receiving leaders could look like one that should give them up.
   */
  static double leaderSourceScore(
      ClusterImage image, Influence influence, StoreInfo store, long tolerance) {
    return leaderScoreWith(
        image, store, -Math.abs(leaderInfluence(image, store, influence)) - tolerance);
  }

  static double leaderTargetScore(
      ClusterImage image, Influence influence, StoreInfo store, long tolerance) {
    return leaderScoreWith(
        image, store, Math.abs(leaderInfluence(image, store, influence)) + tolerance);
  }

  static long leaderTolerance(Planning planning) {
    boolean bySize = planning.schedule().leaderSchedulePolicy().equals("size");
    return bySize ? sizeTolerance(planning) : countTolerance(planning);
  }

  private static long countTolerance(Planning planning) {
    double configured = planning.schedule().tolerantSizeRatio();
    return configured > 0 ? (long) Math.max(1, configured) : LEADER_TOLERANCE;
  }

  /** The tolerated size difference, in MiB. */
  static long sizeTolerance(Planning planning) {
    ClusterImage image = planning.image();
    double ratio = planning.schedule().tolerantSizeRatio();
    if (ratio == 0) {
      int maxRegionCount = 0;
      for (StoreInfo store : image.liveStores()) {
        maxRegionCount =
            Math.max(maxRegionCount, image.regions().onStore(store.id()).regionCount());
      }
      ratio = Math.max(MIN_TOLERANCE, maxRegionCount * ADJUST_RATIO);
    }
    return (long) (ratio * Math.max(1, image.regions().averageSizeMib()));
  }

  /** A store with its region score once the running operators finish. */
  record ScoredStore(StoreInfo store, StoreRegions regions, double freeBytes, double score) {}

  static List<ScoredStore> emptiestFirst(ClusterImage image, Influence influence) {
    List<StoreInfo> stores = image.liveStores();
    List<ScoredStore> scored = new ArrayList<>(stores.size());
    for (StoreInfo store : stores) {
      double free = freeBytes(stores, store);
      long incoming = influence.of(store.id()).regionSizeMib();
      StoreRegions regions = image.regions().onStore(store.id());
      double score =
          StoreScores.regionScore(store, regions, image.config().schedule(), incoming, free);
      scored.add(new ScoredStore(store, regions, free, score));
    }
    scored.sort(Comparator.comparingDouble(ScoredStore::score));
    return scored;
  }

  /**
   * The store's free space for scoring. Stores whose free space differs only by noise all get the
   * value of the first such store. This is needed because, on a nearly full disk, one megabyte of
   * free space outweighs gigabytes of regions in the score. Regions would otherwise move after
   * every compaction, and never settle among stores that share a disk.
   */
  private static double freeBytes(List<StoreInfo> stores, StoreInfo store) {
    double storeFreeBytes = store.freeSpace().meanBytes();
    for (StoreInfo other : stores) {
      if (Math.abs(other.freeSpace().meanBytes() - storeFreeBytes) <= noiseBytes(store, other)) {
        return other.freeSpace().meanBytes();
      }
    }
    return storeFreeBytes;
  }

  private static double noiseBytes(StoreInfo store, StoreInfo other) {
    return FREE_SPACE_NOISE * Math.min(store.stats().getCapacity(), other.stats().getCapacity());
  }

  /**
   * Whether a region should move. The comparison is the same as for leaders, but moves in flight
   * are amplified because they take longer.
   */
  static boolean shouldMoveRegion(
      Influence influence,
      RecentMoves recent,
      ScheduleConfig config,
      ScoredStore from,
      ScoredStore to,
      long tolerance) {
    if (from.score <= to.score) {
      return false;
    }
    StoreInfo source = from.store;
    StoreInfo target = to.store;
    long sourceInfluence =
        Math.abs(influence.of(source.id()).regionSizeMib()) * INFLUENCE_AMPLIFICATION;
    long targetInfluence =
        Math.abs(influence.of(target.id()).regionSizeMib()) * INFLUENCE_AMPLIFICATION;
    double sourceFree = from.freeBytes;
    double targetFree = to.freeBytes;
    if (sourceFree != targetFree) {
      // Hysteresis: differences in free space up to the noise level are ignored, but a move for
      // free space needs more than twice that.
      sourceFree += 2 * noiseBytes(source, target);
      sourceFree += diskBytes(from, tolerance + Math.max(0, -recent.gainedMib(source.id())));
      targetFree -= diskBytes(from, tolerance + Math.max(0, recent.gainedMib(target.id())));
    }
    return StoreScores.regionScore(
            source, from.regions, config, -sourceInfluence - tolerance, sourceFree)
        > StoreScores.regionScore(
            target, to.regions, config, targetInfluence + tolerance, targetFree);
  }

  /** The disk space that regions of this size take, at the store's compression ratio. */
  private static double diskBytes(ScoredStore scored, long sizeMib) {
    double regionBytes = scored.regions.regionSizeMib() * MIB;
    long used = scored.store.stats().getUsedSize();
    return sizeMib * MIB * (used > 0 && used < regionBytes ? used / regionBytes : 1);
  }
}
