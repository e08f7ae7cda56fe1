package io.rutile.dashboard;

import java.util.List;

/**
 * What a store answers to PD's probe, once a second. It reads nothing from disk, so a store whose
 * disk hangs still answers.
 *
 * @param storeId 0 until the store serves
 * @param slowWriteMillis running total of the time spent in slow Raft log writes
 * @param diskStallMillis age of the oldest disk write in flight
 * @param leaderlessRegions regions whose replica here has known no leader for a few seconds
 * @param logLagLimitMillis log backup lag that this store's flush interval no longer explains
 */
public record Vitals(
    long storeId,
    long slowWriteMillis,
    long diskStallMillis,
    List<Long> leaderlessRegions,
    long logLagLimitMillis) {
  public static final String PATH = DashboardFiles.ROOT + "/api/vitals";

  /** The answer of a store that is still starting. */
  public static final Vitals STARTING = new Vitals(0, 0, 0, List.of(), 0);

  public Vitals {
    leaderlessRegions = List.copyOf(leaderlessRegions);
  }
}
