package io.rutile.pd.monitor;

import io.rutile.base.clock.Clock;
import io.rutile.dashboard.DashboardJson;
import io.rutile.dashboard.LoadHistory;
import io.rutile.dashboard.LoadPoint;
import io.rutile.dashboard.LoadTotals;
import io.rutile.meta.MetaKv;
import io.rutile.pd.cluster.Cluster;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.schedule.operator.Operator;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Records the dashboard's load history and event timeline during one leader term. It blocks on
 * stores and on PD's disk, so it does not share the health check's thread.
 *
 * <p>Owned by: its thread. Any thread may read the results.
 */
final class Recorder {
  private static final StoredLog<LoadPoint> LOAD_PER_MINUTE =
      new StoredLog<>("load", LoadPoint.class, LoadHistory.MINUTES_KEPT);
  private static final long LOAD_TIMEOUT_SECONDS = 2;
  private static final String PREWRITE = "kv_prewrite";

  private record SchedulingSnapshot(
      RegionImage regions, List<Operator> running, List<Operator> ended) {}

  private final LeaderSession session;
  private final MetaKv meta;
  private final Servers servers;
  private final Clock clock;
  private final Timeline timeline;
  private final LoadHistory history;
  private final SchedulingEvents scheduling = new SchedulingEvents();
  private final Map<Long, Long> prewrites = new HashMap<>();
  private volatile Baseline baseline;

  Recorder(LeaderSession session, Servers servers, Clock clock, Timeline timeline) {
    this.session = session;
    this.meta = session.meta();
    this.servers = servers;
    this.clock = clock;
    this.timeline = timeline;
    this.history = storedHistory(meta);
    this.baseline =
        Optional.ofNullable(meta.get(Baseline.KEY))
            .flatMap(json -> DashboardJson.read(json, Baseline.class))
            .orElse(Baseline.NONE);
  }

  static LoadHistory storedHistory(MetaKv meta) {
    return new LoadHistory(LOAD_PER_MINUTE.read(meta));
  }

  LoadHistory history() {
    return history;
  }

  long garbageSinceMillis() {
    return baseline.garbageSinceMillis();
  }

  /** Records one sample. Called every {@link LoadHistory#INTERVAL}. */
  void record(Optional<RegionSurvey> survey) {
    if (!session.isBootstrapped()) {
      return;
    }
    Cluster cluster = session.cluster();
    ClusterImage image = cluster.image();
    long now = clock.wallMillis();
    Map<Long, LoadTotals> totals = fetchTotals(image.liveStores());
    Optional<LoadPoint> minute = history.record(now, totals, gauges(image, survey));
    recordScheduling(cluster);
    timeline.flush(meta);
    minute.ifPresent(point -> LOAD_PER_MINUTE.append(meta, point));
    advanceBaseline(image.liveStores(), hasNewWrites(totals), now);
  }

  private Map<Long, LoadTotals> fetchTotals(List<StoreInfo> stores) {
    Map<Long, CompletableFuture<Optional<LoadTotals>>> requests = new HashMap<>();
    for (StoreInfo store : stores) {
      String url = servers.statusUrl(store);
      if (!url.isEmpty()) {
        requests.put(
            store.id(),
            servers
                .fetcher()
                .get(url + LoadTotals.PATH)
                .thenApply(reply -> DashboardJson.read(reply.body(), LoadTotals.class))
                .orTimeout(LOAD_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .exceptionally(_ -> Optional.empty()));
      }
    }
    Map<Long, LoadTotals> totals = new HashMap<>();
    requests.forEach((id, request) ->
        MetaKv.await(request).ifPresent(storeTotals -> totals.put(id, storeTotals)));
    return totals;
  }

  private static Map<String, Long> gauges(ClusterImage image, Optional<RegionSurvey> survey) {
    return Map.of(
        "unavailable_regions", (long) survey.map(RegionSurvey::unavailableCount).orElse(0),
        "under_replicated_regions", (long) survey.map(RegionSurvey::underReplicatedCount).orElse(0),
        "data_bytes",
            image.liveStores().stream().mapToLong(store -> store.stats().getUsedSize()).sum());
  }

  private void recordScheduling(Cluster cluster) {
    SchedulingSnapshot snapshot =
        cluster.schedule(coordinator ->
            new SchedulingSnapshot(
                cluster.image().regions(),
                coordinator.operators().all(),
                coordinator.operators().ended()));
    scheduling
        .collect(snapshot.regions, snapshot.running, snapshot.ended, clock.wallMillis())
        .forEach(timeline::add);
  }

  /**
   * Whether any store's prewrite count has grown. A store's first total also counts, since it may
   * include writes from just before this leader term.
   */
  private boolean hasNewWrites(Map<Long, LoadTotals> totals) {
    boolean written = false;
    for (Map.Entry<Long, LoadTotals> store : totals.entrySet()) {
      long count =
          Arrays.stream(store.getValue().requests().getOrDefault(PREWRITE, new long[0])).sum();
      Long before = prewrites.put(store.getKey(), count);
      written |= count > (before == null ? 0 : before);
    }
    return written;
  }

  private void advanceBaseline(List<StoreInfo> stores, boolean hasNewWrites, long now) {
    Baseline next =
        baseline.next(stores, GcStatus.read(session.gc()).safePointMillis(), hasNewWrites, now);
    if (!next.equals(baseline)) {
      meta.exempt().put(Baseline.KEY, DashboardJson.write(next));
      baseline.storeEvents(stores, now).forEach(timeline::add);
      baseline = next;
      timeline.flush(meta);
    }
  }
}
