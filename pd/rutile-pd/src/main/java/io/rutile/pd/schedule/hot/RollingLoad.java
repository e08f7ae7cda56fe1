package io.rutile.pd.schedule.hot;

/**
 * A moving average of the load over the last five reports.
 *
 * <p>Owned by: the cluster loop.
 */
final class RollingLoad {
  private static final int WINDOW_SIZE = 5;

  private final double[] bytes = new double[WINDOW_SIZE];
  private final double[] keys = new double[WINDOW_SIZE];
  private final double[] queries = new double[WINDOW_SIZE];
  private final double[] seconds = new double[WINDOW_SIZE];
  private int next;

  /** Adds the totals of one report interval. */
  void add(Load totals, double intervalSeconds) {
    bytes[next] = totals.bytes();
    keys[next] = totals.keys();
    queries[next] = totals.queries();
    seconds[next] = intervalSeconds;
    next = (next + 1) % WINDOW_SIZE;
  }

  Load perSecond() {
    double time = sum(seconds);
    return time <= 0
        ? Load.NONE
        : new Load(sum(bytes) / time, sum(keys) / time, sum(queries) / time);
  }

  /**
   * Estimates the heartbeat interval as the longest interval in the window, because region changes
   * trigger early heartbeats.
   */
  long longestSeconds() {
    double longest = 0;
    for (double interval : seconds) {
      longest = Math.max(longest, interval);
    }
    return (long) longest;
  }

  private static double sum(double[] values) {
    double sum = 0;
    for (double value : values) {
      sum += value;
    }
    return sum;
  }
}
