package io.rutile.pd.core;

/**
 * A moving average of a store's free space. Balancing uses it because stores that share a disk, or
 * compact at different times, would otherwise alternate between looking fuller and emptier, and
 * regions would move back and forth. Immutable.
 */
public final class FreeSpace {
  static final FreeSpace UNKNOWN = new FreeSpace(new long[0]);

  /** Ten minutes of reports at their usual interval. */
  private static final int MAX_REPORTS = 60;

  /** The reported free space in bytes, oldest first. */
  private final long[] reports;

  private final double meanBytes;

  private FreeSpace(long[] reports) {
    this.reports = reports;
    this.meanBytes = weightedMean(reports);
  }

  FreeSpace with(long bytes) {
    int kept = Math.min(reports.length, MAX_REPORTS - 1);
    long[] extended = new long[kept + 1];
    System.arraycopy(reports, reports.length - kept, extended, 0, kept);
    extended[kept] = bytes;
    return new FreeSpace(extended);
  }

  /** The mean in bytes, weighted toward newer reports; 0 before the first report. */
  public double meanBytes() {
    return meanBytes;
  }

  private static double weightedMean(long[] reports) {
    double sum = 0;
    double weights = 0;
    for (int i = 0; i < reports.length; i++) {
      sum += (i + 1.0) * reports[i];
      weights += i + 1.0;
    }
    return weights == 0 ? 0 : sum / weights;
  }
}
