package io.rutile.dashboard;

import io.rutile.rpc.http.HttpRequest;
import io.rutile.rpc.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * The time series behind the charts: a point per sample for the last hour, and a point per minute
 * for the last day. Both the number of points and their size are bounded. Thread-safe.
 */
public final class LoadHistory {
  public static final String PATH = DashboardFiles.ROOT + "/api/history";

  /** The interval at which {@link #record} should be called. */
  public static final Duration INTERVAL = Duration.ofSeconds(5);

  public static final int MINUTES_KEPT = 24 * 60;

  private static final int RECENT_MINUTES = 60;
  private static final long MINUTE_MILLIS = TimeUnit.MINUTES.toMillis(1);
  private static final long RECENT_POINTS = RECENT_MINUTES * MINUTE_MILLIS / INTERVAL.toMillis();

  private final Deque<LoadPoint> recentPoints = new ArrayDeque<>();
  private final Deque<LoadPoint> minutePoints = new ArrayDeque<>();
  private Map<Long, LoadTotals> previous = Map.of();
  private LoadWindow currentMinute = new LoadWindow();
  private long lastMillis;

  /**
   * @param initialPoints previously recorded per-minute points, oldest first
   */
  public LoadHistory(List<LoadPoint> initialPoints) {
    initialPoints.forEach(point -> append(minutePoints, point, MINUTES_KEPT));
  }

  /**
   * Records a sample, and returns the per-minute point that it completes, if any.
   *
   * @param totals the totals by store ID; a store that did not respond is left out
   */
  public synchronized Optional<LoadPoint> record(
      long nowMillis, Map<Long, LoadTotals> totals, Map<String, Long> gauges) {
    Map<Long, LoadTotals> before = previous;
    long beforeMillis = lastMillis;
    previous = Map.copyOf(totals);
    lastMillis = nowMillis;
    if (beforeMillis == 0) {
      return Optional.empty(); // A rate needs two samples.
    }
    LoadWindow sample = new LoadWindow();
    for (LoadWindow window : List.of(sample, currentMinute)) {
      totals.forEach((id, after) -> window.addStore(before.getOrDefault(id, after), after));
      window.endRound(gauges);
    }
    append(recentPoints, sample.toPoint(nowMillis), RECENT_POINTS);
    if (nowMillis / MINUTE_MILLIS == beforeMillis / MINUTE_MILLIS) {
      return Optional.empty();
    }
    LoadPoint completed = currentMinute.toPoint(nowMillis);
    currentMinute = new LoadWindow();
    append(minutePoints, completed, MINUTES_KEPT);
    return Optional.of(completed);
  }

  /** Keeps the points in time order even when the clock was set back. */
  private static void append(Deque<LoadPoint> points, LoadPoint point, long limit) {
    while (!points.isEmpty() && points.getLast().millis() >= point.millis()) {
      points.removeLast();
    }
    points.add(point);
    if (points.size() > limit) {
      points.removeFirst();
    }
  }

  /**
   * Returns the points of the last {@code spanMinutes} minutes, oldest first, ending with the
   * newest sample.
   */
  public synchronized List<LoadPoint> lastMinutes(long spanMinutes, long nowMillis) {
    long recentFromMillis =
        recentPoints.isEmpty()
            ? Long.MAX_VALUE
            : (spanMinutes <= RECENT_MINUTES ? recentPoints.getFirst() : recentPoints.getLast())
                .millis();
    return Stream.concat(
            minutePoints.stream().filter(point -> point.millis() < recentFromMillis),
            recentPoints.stream().filter(point -> point.millis() >= recentFromMillis))
        .filter(point -> point.millis() > nowMillis - spanMinutes * MINUTE_MILLIS)
        .toList();
  }

  /** Serves the history as JSON. The {@code minutes} query parameter selects the time span. */
  public HttpResponse serve(HttpRequest request, long nowMillis) {
    long spanMinutes =
        Math.clamp(request.longQueryParameter("minutes", RECENT_MINUTES), 1, MINUTES_KEPT);
    return DashboardJson.response(lastMinutes(spanMinutes, nowMillis));
  }
}
