package io.rutile.meta;

/** Event counts from runs of {@link MetaSim}. */
final class SimTally {
  long seeds = 1;
  long timestamps;
  long refusals;
  long writes;
  long kills;
  long pauses;
  long partitions;
  long jumps;
  long joined;
  long removed;
  long lostVolumes;
  long stoppedEmpty;
  long snapshots;
  long terms;

  /** Acknowledged writes that the only survivor had in its log but had not applied. */
  long regained;

  void add(SimTally other) {
    seeds += other.seeds;
    timestamps += other.timestamps;
    refusals += other.refusals;
    writes += other.writes;
    kills += other.kills;
    pauses += other.pauses;
    partitions += other.partitions;
    jumps += other.jumps;
    joined += other.joined;
    removed += other.removed;
    lostVolumes += other.lostVolumes;
    stoppedEmpty += other.stoppedEmpty;
    snapshots += other.snapshots;
    terms += other.terms;
    regained += other.regained;
  }

  @Override
  public String toString() {
    return ("seeds=%d timestamps=%d refusals=%d writes=%d kills=%d pauses=%d partitions=%d"
            + " jumps=%d joined=%d removed=%d lost_volumes=%d stopped_empty=%d snapshots=%d terms=%d")
        .formatted(
            seeds,
            timestamps,
            refusals,
            writes,
            kills,
            pauses,
            partitions,
            jumps,
            joined,
            removed,
            lostVolumes,
            stoppedEmpty,
            snapshots,
            terms);
  }
}
