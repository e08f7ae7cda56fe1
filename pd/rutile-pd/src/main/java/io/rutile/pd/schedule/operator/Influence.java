package io.rutile.pd.schedule.operator;

import io.rutile.pd.core.RegionInfo;
import java.util.HashMap;
import java.util.Map;

/**
 * The change that running operators will make to each store. Schedulers add it to the current
 * state, so that they do not schedule the same work twice.
 *
 * <p>Built and used by the cluster loop.
 */
public final class Influence {
  /** The influence on one store. */
  public static final class OnStore {
    private long leaders;
    private long leaderSizeMib;
    private long regionSizeMib;

    public long leaders() {
      return leaders;
    }

    public long leaderSizeMib() {
      return leaderSizeMib;
    }

    public long regionSizeMib() {
      return regionSizeMib;
    }
  }

  private final Map<Long, OnStore> stores = new HashMap<>();

  public OnStore of(long storeId) {
    return stores.computeIfAbsent(storeId, id -> new OnStore());
  }

  /** Adds the operator's remaining steps. */
  void add(Operator operator, RegionInfo region) {
    add(operator, region.sizeMib());
  }

  /** Adds an operator that is about to be started. */
  public void add(Operator operator) {
    add(operator, operator.sizeMib());
  }

  private void add(Operator operator, long size) {
    for (OperatorStep step : operator.remainingSteps()) {
      switch (step) {
        case OperatorStep.MoveLeader move -> {
          moveLeader(move.fromStore(), -1, size);
          moveLeader(move.toStore(), 1, size);
        }
        case OperatorStep.AddLearner add -> movePeer(add.store(), 1, size);
        case OperatorStep.RemovePeer remove -> movePeer(remove.store(), -1, size);
        case OperatorStep.PromoteLearner promote -> {}
        case OperatorStep.EnterJoint enter -> {}
        case OperatorStep.LeaveJoint leave -> {}
        case OperatorStep.MergeRegion merge -> {}
        case OperatorStep.Split split -> {}
      }
    }
  }

  private void moveLeader(long store, int sign, long size) {
    of(store).leaders += sign;
    of(store).leaderSizeMib += sign * size;
  }

  private void movePeer(long store, int sign, long size) {
    of(store).regionSizeMib += sign * size;
  }
}
