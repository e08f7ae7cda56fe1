package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Spreads the regions of one key range over all stores, first their leaders and then their peers,
 * though the stores may be even as a whole. A move is made only between stores whose counts differ
 * by two or more, so that it is never followed by its reverse. There is one for each range, named
 * after it.
 */
public final class ScatterRangeScheduler implements Scheduler {
  /** Name without the range's. */
  static final String PREFIX = "scatter-range";

  private static final String RANGE_NAME = "range-name";
  private static final String RANGES = "ranges";

  private final String rangeName;
  private final KeyRanges ranges;

  ScatterRangeScheduler(Map<String, ?> settings) {
    this.rangeName = String.valueOf(settings.get(RANGE_NAME));
    this.ranges = KeyRanges.parse(settings.get(RANGES));
  }

  /** Settings of a scheduler for a range. */
  public static Map<String, Object> settings(String rangeName, KeyRanges ranges) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put(RANGE_NAME, rangeName);
    json.put(RANGES, ranges.toJson());
    return json;
  }

  public static String name(String rangeName) {
    return PREFIX + "-" + rangeName;
  }

  @Override
  public String name() {
    return name(rangeName);
  }

  @Override
  public Map<String, Object> settings() {
    return settings(rangeName, ranges);
  }

  @Override
  public boolean balances() {
    return true;
  }

  @Override
  public Proposal propose(Planning planning) {
    RangeSpread spread = RangeSpread.of(planning, PREFIX, ranges, store -> true);
    if (spread.isMoving()) {
      return Proposal.nothing("a region of the range is being moved");
    }
    Operator operator = spread.leaders();
    if (operator == null) {
      operator = spread.peers(peer -> true);
    }
    return operator == null ? Proposal.nothing("the range is scattered") : Proposal.of(operator);
  }
}
