package io.rutile.pd.schedule.operator;

import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.RegionEpoch;
import io.rutile.proto.pdpb.OperatorStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of steps for one region, and its progress. It ends by succeeding, timing out, or being
 * canceled or replaced.
 *
 * <p>Owned by: the cluster loop.
 */
public final class Operator {
  private static final long ARRAY_BYTES = 24;

  private static final long NANOS_PER_SECOND = 1_000_000_000L;
  private static final long FAST_STEP_SECONDS = 60;
  private static final double FAST_SECONDS_PER_MIB = 0.6;
  private static final long SLOW_STEP_SECONDS = 600;
  private static final double SLOW_SECONDS_PER_MIB = 6;
  private static final int MERGE_FACTOR = 10;

  private final String description;
  private final OperatorKind kind;
  private final long regionId;
  private final RegionEpoch epoch;
  private final long sizeMib;
  private List<OperatorStep> steps;
  private final @Nullable Peer corruptPeer;
  private int current;
  private long startNanos;
  private long stepStartNanos;
  private long endNanos;
  private OperatorStatus status = OperatorStatus.RUNNING;
  private String endReason = "";

  public Operator(
      String description, OperatorKind kind, RegionInfo region, List<OperatorStep> steps) {
    this(description, kind, region, steps, null);
  }

  Operator(
      String description,
      OperatorKind kind,
      RegionInfo region,
      List<OperatorStep> steps,
      @Nullable Peer corruptPeer) {
    if (steps.isEmpty()) {
      throw new IllegalArgumentException("an operator needs at least one step");
    }
    this.description = description;
    this.kind = kind;
    this.regionId = region.id();
    this.epoch = region.epoch();
    this.sizeMib = region.sizeMib();
    this.steps = List.copyOf(steps);
    this.corruptPeer = corruptPeer;
  }

  public String description() {
    return description;
  }

  public OperatorKind kind() {
    return kind;
  }

  public long regionId() {
    return regionId;
  }

  /** The region's epoch when the operator was created. */
  public RegionEpoch epoch() {
    return epoch;
  }

  /** Approximate size of the region, in MiB. */
  public long sizeMib() {
    return sizeMib;
  }

  public List<OperatorStep> steps() {
    return steps;
  }

  /** The peer that is removed without a replacement because it is corrupt; null if none is. */
  @Nullable Peer corruptPeer() {
    return corruptPeer;
  }

  public OperatorStatus status() {
    return status;
  }

  public boolean isRunning() {
    return status == OperatorStatus.RUNNING;
  }

  public String endReason() {
    return endReason;
  }

  public long endNanos() {
    return endNanos;
  }

  void start(long nowNanos) {
    startNanos = nowNanos;
    stepStartNanos = nowNanos;
  }

  /** Skips finished steps, and returns the current one, or null if the operator has ended. */
  @Nullable OperatorStep advance(RegionInfo region, long nowNanos) {
    while (isRunning() && current < steps.size() && steps.get(current).isFinished(region)) {
      current++;
      stepStartNanos = nowNanos;
    }
    if (isRunning() && current == steps.size()) {
      end(OperatorStatus.SUCCESS, "", nowNanos);
    }
    if (isRunning() && nowNanos - stepStartNanos > timeoutNanos(steps.get(current))) {
      end(OperatorStatus.TIMEOUT, "timeout", nowNanos);
    }
    return isRunning() ? steps.get(current) : null;
  }

  long stepNanos(long nowNanos) {
    return nowNanos - stepStartNanos;
  }

  /** The step in progress, or the last one if all have finished. */
  public OperatorStep currentStep() {
    return steps.get(Math.min(current, steps.size() - 1));
  }

  public List<OperatorStep> remainingSteps() {
    return steps.subList(current, steps.size());
  }

  /** The timeout of a step. A merge moves no data, but may wait for the other region. */
  private long timeoutNanos(OperatorStep step) {
    boolean isMerge = step instanceof OperatorStep.MergeRegion;
    double seconds =
        step.isSlow() && !isMerge
            ? Math.max(SLOW_STEP_SECONDS, SLOW_SECONDS_PER_MIB * sizeMib)
            : Math.max(FAST_STEP_SECONDS, FAST_SECONDS_PER_MIB * sizeMib);
    return (long) (seconds * NANOS_PER_SECOND) * (isMerge ? MERGE_FACTOR : 1);
  }

  /** How much of the region's conf_ver increase this operator's steps account for. */
  long confVersionsChanged(RegionInfo region) {
    long changed = 0;
    for (OperatorStep step : steps.subList(0, Math.min(current + 1, steps.size()))) {
      changed += step.confVersionsChanged(region);
    }
    return changed;
  }

  void end(OperatorStatus endStatus, String reason, long nowNanos) {
    if (isRunning()) {
      status = endStatus;
      endReason = reason;
      endNanos = nowNanos;
    }
  }

  /** How long the operator has been running, or ran, in milliseconds. */
  public long runningMillis(long nowNanos) {
    return ((isRunning() ? nowNanos : endNanos) - startNanos) / 1_000_000;
  }

  @Override
  public String toString() {
    return description
        + " {region "
        + regionId
        + ", kind "
        + kind.wireName()
        + ", steps "
        + steps
        + ", current step "
        + current
        + ", "
        + status
        + "}";
  }

  /**
   * Whether the operator can run while the region is in a joint state. Any other operator could
   * block until its timeout, and meanwhile keep the region from leaving that state.
   */
  boolean canRunInJointState() {
    return steps.stream()
        .allMatch(step ->
            step instanceof OperatorStep.MoveLeader || step instanceof OperatorStep.LeaveJoint);
  }

  /** The heap size of a split's keys. */
  long splitKeyBytes() {
    return steps.getFirst() instanceof OperatorStep.Split split
        ? split.keys().stream().mapToLong(key -> ARRAY_BYTES + key.length).sum()
        : 0;
  }

  /** Frees the keys of a finished split, which its record does not need. */
  void dropSplitKeys() {
    if (steps.getFirst() instanceof OperatorStep.Split split) {
      steps =
          List.of(
              new OperatorStep.Split(split.startKey(), split.endKey(), split.policy(), List.of()));
    }
  }
}
