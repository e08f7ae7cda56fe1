package io.rutile.pd.schedule.schedulers;

import io.rutile.pd.schedule.operator.Operator;
import io.rutile.pd.schedule.plan.Planning;
import io.rutile.pd.schedule.plan.Proposal;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Spreads the leaders and then the peers of one key range over all stores, even if the stores are
 * balanced overall. It moves only between stores whose counts differ by at least two, so a move is
 * never followed by its reversal. There is one instance per range, named after it.
 */
public final class ScatterRangeScheduler implements Scheduler {
  /** The name, without the range's suffix. */
  static final String PREFIX = "scatter-range";

  private static final String RANGE_NAME = "range-name";
  private static final String RANGES = "ranges";

  private final String rangeName;
  private final KeyRanges ranges;

  ScatterRangeScheduler(Map<String, ?> settings) {
    this.rangeName = String.valueOf(settings.get(RANGE_NAME));
    this.ranges = KeyRanges.parse(settings.get(RANGES));
  }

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
  public boolean isBalancer() {
    return true;
  }

  @Override
  public Proposal propose(Planning planning) {
    RangeSpread spread = RangeSpread.of(planning, PREFIX, ranges, store -> true);
    if (spread.isMoving()) {
      return Proposal.nothing("a region of the range is being moved");
    }
    Operator operator = spread.balanceLeaders();
    if (operator == null) {
      operator = spread.balancePeers(peer -> true);
    }
    return operator == null ? Proposal.nothing("the range is scattered") : Proposal.of(operator);
  }
}
