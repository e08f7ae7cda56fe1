package io.rutile.meta;

import io.rutile.pd.tso.TimestampOracle;
import io.rutile.verify.trace.Trace;
import io.rutile.verify.trace.Trace.Time;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Translates a run of {@link MetaSim} into the actions of {@code specs/LeaderLease.tla}. */
public final class MetaSteps implements MetaSim.Listener {
  private static final int STEPS = 3_000;
  private static final int SEEDS_MAX = 200;

  private final Trace trace = new Trace();
  private final Map<Long, Integer> numbers = new HashMap<>();
  private long term;
  private long bound;
  private long allocator;
  private long first;
  private long last;

  private MetaSteps() {}

  public static Trace run(long seed, Path directory) {
    MetaSteps steps = new MetaSteps();
    MetaSim.run(seed, STEPS, directory, MetaSim.Bug.NONE, steps);
    steps.flushAllocation();
    return steps.trace;
  }

  /**
   * Returns the trace of the first run in which a leader that ignores its lease allocates a stale
   * timestamp.
   */
  public static Trace withoutLeases(Path directory) {
    for (long seed = 1; seed <= SEEDS_MAX; seed++) {
      MetaSteps steps = new MetaSteps();
      try {
        MetaSim.run(seed, STEPS, directory, MetaSim.Bug.NO_LEASES, steps);
      } catch (AssertionError broken) {
        System.out.println(broken.getMessage());
        steps.flushAllocation();
        return steps.trace;
      }
    }
    throw new AssertionError("no leader allocated a stale timestamp in " + SEEDS_MAX + " seeds");
  }

  @Override
  public void stored(long member, long inTerm, long boundMillis) {
    long now = TimestampOracle.compose(boundMillis, 0);
    if (now <= bound) {
      return; // a late acknowledgement of a deposed leader's write
    }
    flushAllocation();
    bound = now;
    boolean begins = inTerm > term;
    if (begins) {
      term = inTerm;
      trace.step("elect", "member", number(member), "term", inTerm);
    }
    trace.step(begins ? "store" : "extend", "member", number(member), "bound", new Time(now));
  }

  /** Consecutive allocations by one member form a single step. */
  @Override
  public void gave(long member, long from, long to) {
    if (member != allocator || from <= last) {
      flushAllocation();
      allocator = member;
      first = from;
    }
    last = to;
  }

  /**
   * The specification numbers its members 1 to 16, whereas each attempt to add a member uses a new
   * ID.
   */
  private int number(long member) {
    return numbers.computeIfAbsent(member, _ -> numbers.size() + 1);
  }

  private void flushAllocation() {
    if (allocator != 0) {
      trace.step(
          "give", "member", number(allocator), "first", new Time(first), "last", new Time(last));
      allocator = 0;
    }
  }
}
