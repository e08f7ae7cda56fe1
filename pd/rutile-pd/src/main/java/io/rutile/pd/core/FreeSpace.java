package io.rutile.pd.core;

/**
 * Free space of a store over its last reports. Balance goes by a mean of them: stores that share a
 * disk, or compact at different moments, would else seem fuller and emptier by turns, and regions
 * would follow. Immutable.
 */
public final class FreeSpace {
  static final FreeSpace UNKNOWN = new FreeSpace(new long[0]);

  /** Ten minutes of reports at their usual interval. */
  private static final int REPORTS_MAX = 60;

  /** In bytes, oldest first. */
  private final long[] reports;

  private final double meanBytes;

  private FreeSpace(long[] reports) {
    this.reports = reports;
    this.meanBytes = weightedMean(reports);
  }

  FreeSpace with(long bytes) {
    int kept = Math.min(reports.length, REPORTS_MAX - 1);
    long[] extended = new long[kept + 1];
    System.arraycopy(reports, reports.length - kept, extended, 0, kept);
    extended[kept] = bytes;
    return new FreeSpace(extended);
  }

  /** Mean in bytes, in which a report weighs the more the newer it is; 0 before the first one. */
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
