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
  private static final int MAX_SEEDS = 200;

  private final Trace trace = new Trace();
  private final Map<Long, Integer> memberNumbers = new HashMap<>();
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
    for (long seed = 1; seed <= MAX_SEEDS; seed++) {
      MetaSteps steps = new MetaSteps();
      try {
        MetaSim.run(seed, STEPS, directory, MetaSim.Bug.NO_LEASES, steps);
      } catch (AssertionError e) {
        System.out.println(e.getMessage());
        steps.flushAllocation();
        return steps.trace;
      }
    }
    throw new AssertionError("no leader allocated a stale timestamp in " + MAX_SEEDS + " seeds");
  }

  @Override
  public void onWindowSaved(long member, long writeTerm, long boundMillis) {
    long newBound = TimestampOracle.compose(boundMillis, 0);
    if (newBound <= bound) {
      return; // a late acknowledgement of a deposed leader's write
    }
    flushAllocation();
    bound = newBound;
    boolean isNewTerm = writeTerm > term;
    if (isNewTerm) {
      term = writeTerm;
      trace.step("elect", "member", memberNumber(member), "term", writeTerm);
    }
    trace.step(
        isNewTerm ? "store" : "extend",
        "member",
        memberNumber(member),
        "bound",
        new Time(newBound));
  }

  /** Consecutive allocations by one member form a single step. */
  @Override
  public void onAllocated(long member, long from, long to) {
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
  private int memberNumber(long member) {
    return memberNumbers.computeIfAbsent(member, _ -> memberNumbers.size() + 1);
  }

  private void flushAllocation() {
    if (allocator != 0) {
      trace.step(
          "give",
          "member",
          memberNumber(allocator),
          "first",
          new Time(first),
          "last",
          new Time(last));
      allocator = 0;
    }
  }
}
