package io.rutile.engine.staging;

import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import java.util.Arrays;
import java.util.Collections;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The changes that a {@link StagedEngine} has buffered, for all {@linkplain WriteBatch#setLane
 * write lanes}. Immutable.
 *
 * <p>No key is staged in two lanes. Writers keep the keys of their own lanes disjoint, and the
 * shared lane, which may hold any key, has changes only while all other lanes are empty.
 */
final class StagingArea {
  static final int LANES = WriteBatch.LOCAL_LANE + 1;
  static final StagingArea EMPTY =
      new StagingArea(
          Collections.nCopies(LANES, StagedChanges.NONE).toArray(StagedChanges[]::new), 0);

  private static final int SHARED_BIT = 1 << WriteBatch.SHARED_LANE;

  private final StagedChanges[] lanes;

  /** A bit for each lane that has changes. */
  private final int usedLanes;

  private StagingArea(StagedChanges[] lanes, int usedLanes) {
    this.lanes = lanes;
    this.usedLanes = usedLanes;
  }

  StagedChanges lane(int lane) {
    return lanes[lane];
  }

  boolean canStageIn(int lane) {
    return (usedLanes & (lane == WriteBatch.SHARED_LANE ? ~SHARED_BIT : SHARED_BIT)) == 0;
  }

  StagingArea with(int lane, StagedChanges changes) {
    StagedChanges[] next = lanes.clone();
    next[lane] = changes;
    return new StagingArea(
        next, changes == StagedChanges.NONE ? usedLanes & ~(1 << lane) : usedLanes | 1 << lane);
  }

  StagedChanges.@Nullable Change get(Cf cf, byte[] key) {
    for (int remaining = usedLanes; remaining != 0; remaining &= remaining - 1) {
      StagedChanges.Change change = lanes[Integer.numberOfTrailingZeros(remaining)].of(cf).get(key);
      if (change != null) {
        return change;
      }
    }
    return null;
  }

  /**
   * Returns the staged changes of every lane that has any in [lower, upper), or null if no lane
   * does. The result may also contain keys outside the range.
   */
  @Nullable StagedKeys changesIn(Cf cf, byte[] lower, byte[] upper) {
    boolean unbounded = lower.length == 0 && upper.length == 0;
    StagedKeys found = null;
    for (int remaining = usedLanes; remaining != 0; remaining &= remaining - 1) {
      SortedTree<StagedChanges.Change> tree =
          lanes[Integer.numberOfTrailingZeros(remaining)].of(cf);
      if (unbounded ? tree.size() > 0 : tree.hasKeyIn(lower, upper)) {
        found = new StagedKeys(tree, found);
      }
    }
    return found;
  }

  /** The sum of a measure over the staged puts in [start, end). */
  long sum(Cf cf, byte[] start, byte[] end, ToIntBiFunction<byte[], byte[]> measure) {
    return Arrays.stream(lanes).mapToLong(lane -> lane.sum(cf, start, end, measure)).sum();
  }
}
