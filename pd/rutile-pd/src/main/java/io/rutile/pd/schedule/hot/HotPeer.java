package io.rutile.pd.schedule.hot;

/**
 * A snapshot of a hot peer's statistics.
 *
 * @param degree roughly the number of consecutive reports in which it was hot; schedulers act once
 *     it reaches {@code hot-region-cache-hits-threshold}
 * @param intervalSeconds the time between its reports
 * @param reportedNanos the monotonic time of the last report
 */
public record HotPeer(
    long regionId,
    long storeId,
    boolean leader,
    boolean learner,
    int degree,
    Load load,
    long intervalSeconds,
    long reportedNanos) {}
