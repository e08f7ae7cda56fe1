package io.rutile.server.service;

import io.rutile.base.clock.Clock;
import io.rutile.base.text.Texts;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.server.status.SlowRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs requests that took longer than {@code slow-log-threshold}, or {@code
 * server.end-point-slow-log-threshold} for coprocessor queries, and keeps the most recent entries
 * for the dashboard. An overloaded store has thousands of slow requests, so only a few per second
 * are recorded and the rest are counted. Thread-safe.
 */
public final class SlowLog {
  /** A separate logger, so that its lines can go to a separate file. */
  public static final String LOGGER = "slow";

  private static final Logger LOG = LoggerFactory.getLogger(LOGGER);
  private static final int LINES_PER_SECOND = 10;
  private static final int MAX_RECENT = 200;
  private static final int MAX_NAME_LENGTH = 128;
  private static final String QUERY = "coprocessor";

  private final Clock clock;
  private volatile long requestThresholdNanos;
  private volatile long queryThresholdNanos;

  /** Newest first. Guarded by {@code this}, like the fields below. */
  private final Deque<SlowRequest> recent = new ArrayDeque<>();

  private long windowStartNanos;
  private int lines;
  private long omitted;

  public SlowLog(Clock clock) {
    this.clock = clock;
    this.windowStartNanos = clock.monotonicNanos();
  }

  /** Sets the request and coprocessor query thresholds, in nanoseconds; 0 disables that log. */
  public void setThresholds(long requests, long queries) {
    requestThresholdNanos = requests;
    queryThresholdNanos = queries;
  }

  /** The latest slow requests, newest first. */
  public synchronized List<SlowRequest> recent() {
    return List.copyOf(recent);
  }

  void recordIfSlow(String type, long nanos, Context context) {
    long threshold = type.equals(QUERY) ? queryThresholdNanos : requestThresholdNanos;
    if (threshold > 0 && nanos >= threshold) {
      record(type, TimeUnit.NANOSECONDS.toMillis(nanos), context);
    }
  }

  private synchronized void record(String type, long tookMillis, Context context) {
    long now = clock.monotonicNanos();
    if (now - windowStartNanos >= TimeUnit.SECONDS.toNanos(1)) {
      windowStartNanos = now;
      lines = 0;
    }
    if (++lines > LINES_PER_SECOND) {
      omitted++;
      return;
    }
    recent.addFirst(
        new SlowRequest(
            clock.wallMillis(),
            type,
            tookMillis,
            context.getRegionId(),
            Texts.abbreviate(context.getRequestSource(), MAX_NAME_LENGTH),
            Texts.abbreviate(
                context.getResourceControlContext().getResourceGroupName(), MAX_NAME_LENGTH),
            omitted));
    if (recent.size() > MAX_RECENT) {
      recent.removeLast();
    }
    var line =
        LOG.atWarn()
            .addKeyValue("type", type)
            .addKeyValue("takes", tookMillis + "ms")
            .addKeyValue("region_id", context.getRegionId());
    (omitted == 0 ? line : line.addKeyValue("others_before", omitted)).log("slow request");
    omitted = 0;
  }
}
