package io.rutile.verify.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.engine.api.Cf;
import io.rutile.region.Modify;
import io.rutile.region.ReadGuard;
import io.rutile.region.RegionContext;
import io.rutile.region.RegionSnapshot;
import io.rutile.region.WriteBatchData;
import io.rutile.store.Store;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Read-modify-write counters for {@link StallSim}. Like a transaction command, an increment takes
 * its store's latch and a leader snapshot, and proposes in that snapshot's term. Each increment
 * sets its own bit, so that an undetermined one cannot hide a lost one. Used by one thread.
 */
final class StallCounters {
  private record Latch(Store store, String key) {}

  private final RandomGenerator random;
  private final Set<Latch> latches = new HashSet<>();
  private final Map<Latch, Runnable> slowProposals = new HashMap<>();
  private final Map<String, BitSet> acknowledged = new HashMap<>();
  private int increments;
  private @Nullable String violation;

  StallCounters(RandomGenerator random) {
    this.random = random;
  }

  /**
   * Starts an increment, unless the store is still running one on this key. Half of them are slow,
   * and propose only at the next call for their store, when leadership may have left and returned.
   */
  void increment(Store store, RegionContext context, String key) {
    Latch latch = new Latch(store, key);
    Runnable slow = slowProposals.remove(latch);
    if (slow != null) {
      slow.run();
    }
    if (!latches.add(latch)) {
      return;
    }
    BitSet expected = (BitSet) acknowledged.computeIfAbsent(key, _ -> new BitSet()).clone();
    var _ =
        store
            .snapshot(context, ReadGuard.LEADER)
            .whenComplete((snapshot, failure) -> {
              if (failure != null) {
                latches.remove(latch);
                return;
              }
              try (RegionSnapshot data = snapshot) {
                BitSet value = decode(data.get(Cf.DEFAULT, key.getBytes(UTF_8)));
                expected.andNot(value);
                if (!expected.isEmpty() && violation == null) {
                  violation = "a read of " + key + " missed the increments " + expected;
                }
                RegionContext inTerm = context.withTerm(data.term());
                if (random.nextBoolean()) {
                  propose(latch, inTerm, value);
                } else {
                  slowProposals.put(latch, () -> propose(latch, inTerm, value));
                }
              }
            });
  }

  private void propose(Latch latch, RegionContext context, BitSet value) {
    int bit = increments++;
    value.set(bit);
    Modify put = new Modify.Put(Cf.DEFAULT, latch.key().getBytes(UTF_8), value.toByteArray());
    var _ =
        latch
            .store()
            .propose(context, WriteBatchData.of(List.of(put)))
            .whenComplete((_, failure) -> {
              latches.remove(latch);
              if (failure == null) {
                acknowledged.get(latch.key()).set(bit);
              }
            });
  }

  /** Describes the first read that missed an acknowledged increment, or returns null. */
  @Nullable String violation() {
    return violation;
  }

  /** Whether a stored value has all acknowledged increments of its key. */
  boolean isComplete(String key, byte @Nullable [] value) {
    return acknowledged.getOrDefault(key, new BitSet()).stream().allMatch(decode(value)::get);
  }

  private static BitSet decode(byte @Nullable [] value) {
    return value == null ? new BitSet() : BitSet.valueOf(value);
  }
}
