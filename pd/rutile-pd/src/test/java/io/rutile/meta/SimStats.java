package io.rutile.meta;

/** Event counts from runs of {@link MetaSim}. */
final class SimStats {
  long seeds = 1;
  long timestamps;
  long rejections;
  long writes;
  long kills;
  long pauses;
  long partitions;
  long clockJumps;
  long joined;
  long removed;
  long lostVolumes;
  long stoppedAfterWipe;
  long snapshots;
  long terms;

  /** Acknowledged writes that the only survivor had in its log but had not applied. */
  long recoveredFromLog;

  void add(SimStats other) {
    seeds += other.seeds;
    timestamps += other.timestamps;
    rejections += other.rejections;
    writes += other.writes;
    kills += other.kills;
    pauses += other.pauses;
    partitions += other.partitions;
    clockJumps += other.clockJumps;
    joined += other.joined;
    removed += other.removed;
    lostVolumes += other.lostVolumes;
    stoppedAfterWipe += other.stoppedAfterWipe;
    snapshots += other.snapshots;
    terms += other.terms;
    recoveredFromLog += other.recoveredFromLog;
  }

  @Override
  public String toString() {
    return ("seeds=%d timestamps=%d refusals=%d writes=%d kills=%d pauses=%d partitions=%d"
            + " jumps=%d joined=%d removed=%d lost_volumes=%d stopped_empty=%d snapshots=%d terms=%d")
        .formatted(
            seeds,
            timestamps,
            rejections,
            writes,
            kills,
            pauses,
            partitions,
            clockJumps,
            joined,
            removed,
            lostVolumes,
            stoppedAfterWipe,
            snapshots,
            terms);
  }
}
