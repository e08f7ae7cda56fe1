package io.rutile.dashboard;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A store's response to PD's health probe, which runs once a second. Producing it reads nothing
 * from disk, so a store with a hung disk still responds.
 *
 * @param storeId the store ID, or 0 until the store is serving
 * @param disk the health of the store's disks; null if the store runs release 0.3.0
 * @param slowWriteMillis the running total of time spent in slow Raft log writes
 * @param diskStallMillis the age of the oldest disk write in flight
 * @param leaderlessRegions the regions whose local peer has had no leader for a few seconds
 * @param logLagLimitMillis the largest log backup lag that is normal for this store's flush
 *     interval
 * @param corruption descriptions of the corrupt data that the store has found and not yet removed
 * @param scrub the scrub status; null while the store starts, or if it runs an earlier release
 * @param lateCommit the most recent commit at or below a resolved ts, if there was one in the last
 *     day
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
   * The status of the background checksum scrub.
   *
   * @param percent the progress of the running scrub
   * @param finishedMillis the time at which the last scrub finished; 0 if none has
   */
  public record Scrub(boolean running, int percent, long finishedMillis) {}

  public static final String PATH = DashboardFiles.ROOT + "/api/vitals";

  /** The response of a store that is still starting. */
  public static final Vitals STARTING =
      new Vitals(0, Disk.OK, 0, 0, List.of(), 0, List.of(), null, null);

  public enum Disk {
    OK,
    SLOW,
    STALLED
  }

  public Vitals {
    leaderlessRegions = List.copyOf(leaderlessRegions);
    // Earlier releases do not send this field.
    corruption = List.copyOf(Objects.requireNonNullElse(corruption, List.of()));
  }
}
