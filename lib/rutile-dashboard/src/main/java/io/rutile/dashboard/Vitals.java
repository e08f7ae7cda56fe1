package io.rutile.dashboard;

import java.util.List;
import java.util.Objects;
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
 * @param corruption what the store has found corrupt and not yet removed
 * @param scrub null while the store starts, and from earlier releases
 * @param lateCommit the last day's latest commit at or below a resolved ts, if there was one
 */
public record Vitals(
    long storeId,
    @Nullable Disk disk,
    long slowWriteMillis,
    long diskStallMillis,
    List<Long> leaderlessRegions,
    long logLagLimitMillis,
    List<String> corruption,
    @Nullable Scrub scrub,
    @Nullable String lateCommit) {
  /**
   * @param percent of the running scrub
   * @param finishedMillis when the last one finished; 0 if none has
   */
  public record Scrub(boolean running, int percent, long finishedMillis) {}

  public static final String PATH = DashboardFiles.ROOT + "/api/vitals";

  /** The answer of a store that is still starting. */
  public static final Vitals STARTING =
      new Vitals(0, Disk.OK, 0, 0, List.of(), 0, List.of(), null, null);

  public enum Disk {
    OK,
    SLOW,
    STALLED
  }

  public Vitals {
    leaderlessRegions = List.copyOf(leaderlessRegions);
    // Earlier releases do not send it.
    corruption = List.copyOf(Objects.requireNonNullElse(corruption, List.of()));
  }
}
