package io.rutile.dashboard;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a store answers to PD's probe, once a second. It reads nothing from disk, so a store whose
 * disk hangs still answers.
 *
 * @param storeId 0 until the store serves
 * @param disk the store's verdict on its disks; null from release 0.3.0
 * @param slowWriteMillis running total of the time spent in slow Raft log writes
 * @param diskStallMillis age of the oldest disk write in flight
 * @param leaderlessRegions regions whose replica here has known no leader for a few seconds
 * @param logLagLimitMillis log backup lag that this store's flush interval no longer explains
 */
public record Vitals(
    long storeId,
    @Nullable Disk disk,
    long slowWriteMillis,
    long diskStallMillis,
    List<Long> leaderlessRegions,
    long logLagLimitMillis) {
  public static final String PATH = DashboardFiles.ROOT + "/api/vitals";

  /** The answer of a store that is still starting. */
  public static final Vitals STARTING = new Vitals(0, Disk.OK, 0, 0, List.of(), 0);

  public enum Disk {
    OK,
    SLOW,
    STALLED
  }

  public Vitals {
    leaderlessRegions = List.copyOf(leaderlessRegions);
  }
}
