package io.rutile.engine.staging;

import io.rutile.base.collect.SortedTree;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import java.util.Arrays;
import java.util.Collections;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The staged changes of all lanes. Immutable.
 *
 * <p>No key is staged in two lanes: writers ensure that among their own lanes, and the shared lane
 * has changes only while no other does.
 */
final class StagingArea {
  static final int LANES = WriteBatch.LOCAL_LANE + 1;
  static final StagingArea EMPTY =
      new StagingArea(
          Collections.nCopies(LANES, StagedChanges.NONE).toArray(StagedChanges[]::new), 0);

  private static final int SHARED_BIT = 1 << WriteBatch.SHARED_LANE;

  private final StagedChanges[] lanes;

  /** A bit for each lane that has changes. */
  private final int used;

  private StagingArea(StagedChanges[] lanes, int used) {
    this.lanes = lanes;
    this.used = used;
  }

  StagedChanges lane(int lane) {
    return lanes[lane];
  }

  boolean admits(int lane) {
    return (used & (lane == WriteBatch.SHARED_LANE ? ~SHARED_BIT : SHARED_BIT)) == 0;
  }

  StagingArea with(int lane, StagedChanges changes) {
    StagedChanges[] next = lanes.clone();
    next[lane] = changes;
    return new StagingArea(
        next, changes == StagedChanges.NONE ? used & ~(1 << lane) : used | 1 << lane);
  }

  StagedChanges.@Nullable Change get(Cf cf, byte[] key) {
    for (int rest = used; rest != 0; rest &= rest - 1) {
      StagedChanges.Change change = lanes[Integer.numberOfTrailingZeros(rest)].of(cf).get(key);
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
  @Nullable StagedKeys in(Cf cf, byte[] lower, byte[] upper) {
    boolean unbounded = lower.length == 0 && upper.length == 0;
    StagedKeys found = null;
    for (int rest = used; rest != 0; rest &= rest - 1) {
      SortedTree<StagedChanges.Change> tree = lanes[Integer.numberOfTrailingZeros(rest)].of(cf);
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
