package io.rutile.pd.monitor;

import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.dashboard.Vitals;
import io.rutile.pd.cluster.LeaderSession;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import io.rutile.pd.restore.CopyMerge;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the cluster's health during one leader term, producing a {@link Diagnosis} every {@link
 * Probe#TICK}. It never blocks on a server or a disk, and its cost does not depend on how many
 * dashboards are open.
 *
 * <p>Owned by: its thread. Any thread may read the results.
 */
final class HealthCheck {
  /** The minimum ticks between periodic scans of the region map and GC state, which are large. */
  private static final int SURVEY_TICKS = 4;

  /**
   * While all regions are healthy, the interval between region scans is at least one tick per this
   * many regions. A change in the lost stores or leaderless regions still triggers a scan
   * immediately.
   */
  private static final int REGIONS_PER_TICK = 25_000;

  /**
   * The log backup lag to expect with TiKV's default flush interval. It applies if no store reports
   * its own limit.
   */
  private static final long LOG_LAG_LIMIT_MILLIS = 385_000;

  private final LeaderSession session;
  private final Servers servers;
  private final Clock clock;
  private final OpenFindings openFindings;
  private final LongSupplier garbageSinceMillis;
  private final MemberWatch members;

  /**
   * The addresses of stores with recent corruption. They are tracked by address because a rebuilt
   * store has a new ID, but the same disk.
   */
  private final Set<String> suspectAddresses = new HashSet<>();

  private Map<Long, StoreWatch> stores = Map.of();
  private List<Finding> gcFindings = List.of();
  private long ticks;
  private long surveyedTick;
  private volatile @Nullable RegionSurvey survey;
  private volatile Diagnosis diagnosis;

  /**
   * @param garbageSinceMillis supplies the time of the first transactional write since the GC safe
   *     point last advanced, or 0 if there was none
   */
  HealthCheck(
      LeaderSession session,
      Servers servers,
      Clock clock,
      OpenFindings openFindings,
      LongSupplier garbageSinceMillis) {
    this.session = session;
    this.servers = servers;
    this.clock = clock;
    this.openFindings = openFindings;
    this.garbageSinceMillis = garbageSinceMillis;
    this.members = new MemberWatch(servers);
    this.diagnosis = Diagnosis.pending(clock.wallMillis());
  }

  Diagnosis diagnosis() {
    return diagnosis;
  }

  Optional<RegionSurvey> survey() {
    return Optional.ofNullable(survey);
  }

  void tick() {
    long now = clock.wallMillis();
    List<Finding> findings = members.tick();
    checkClock().ifPresent(findings::add);
    Map<Long, StoreCondition> conditions = new TreeMap<>();
    int regions = 0;
    if (session.isBootstrapped()) {
      boolean due = ticks++ % SURVEY_TICKS == 0;
      ClusterImage image = session.cluster().image();
      regions = image.regions().size();
      findings.addAll(checkStores(image, conditions));
      findings.addAll(checkRegions(image, outages(conditions)));
      findings.addAll(
          SchedulingFindings.of(
              session.cluster().scheduling().stalls(), session.cluster().storeProgress().all()));
      findings.addAll(runGuarded("log backup", () -> checkLogBackup(now)));
      if (due) {
        gcFindings = runGuarded("GC", () -> checkGc(now));
      }
      findings.addAll(gcFindings);
    } else {
      findings.add(
          Finding.of(
              Kind.UNKNOWN,
              Severity.NOTICE,
              "",
              "The cluster has no stores yet",
              "Start one with `rutile tikv-server --pd` and this PD's address."));
    }
    diagnosis =
        Diagnosis.of(now, openFindings.update(findings, now), conditions, regions)
            .withScrubs(scrubs());
  }

  private Map<Long, Vitals.Scrub> scrubs() {
    Map<Long, Vitals.Scrub> scrubs = new TreeMap<>();
    stores.forEach(
        (id, watch) -> watch.vitals().map(Vitals::scrub).ifPresent(scrub -> scrubs.put(id, scrub)));
    return scrubs;
  }

  private Optional<Finding> checkClock() {
    long skewMillis = session.oracle().skewMillis();
    if (skewMillis == 0) {
      return Optional.empty();
    }
    return Optional.of(
        Finding.of(
            Kind.CLOCK_SKEW,
            Severity.WARNING,
            "",
            "Timestamps are "
                + FindingText.duration(skewMillis)
                + " ahead of the PD leader's clock",
            "Transactions work, but a date does not select the data of that time. Check the clocks"
                + " of all PD members. Timestamps never go back; they run 10% slow until the clock"
                + " has caught up."));
  }

  private List<Finding> checkStores(ClusterImage image, Map<Long, StoreCondition> conditions) {
    Map<Long, StoreWatch> current = new TreeMap<>();
    for (StoreInfo store : image.liveStores()) {
      String url = servers.statusUrl(store);
      StoreWatch watch = stores.get(store.id());
      if (watch == null || !servers.statusUrl(watch.store()).equals(url)) {
        watch =
            new StoreWatch(
                store, servers.fetcher(), url, watch == null && !session.isInherited(store));
        if (suspectAddresses.contains(store.meta().getAddress())) {
          watch.corruption().markSuspect();
        }
      }
      watch.tick(store);
      if (watch.corruption().state() == CorruptionWatch.State.NONE) {
        suspectAddresses.remove(store.meta().getAddress());
      } else {
        suspectAddresses.add(store.meta().getAddress());
      }
      current.put(store.id(), watch);
    }
    stores = current;
    boolean anyStoreResponded = current.values().stream().anyMatch(StoreWatch::hasResponded);
    List<Finding> findings = new ArrayList<>();
    current.forEach((id, watch) -> {
      StoreCondition condition = watch.condition(anyStoreResponded);
      conditions.put(id, condition);
      findings.addAll(StoreFindings.of(watch, condition, image));
    });
    return findings;
  }

  private RegionSurvey.Outages outages(Map<Long, StoreCondition> conditions) {
    Set<Long> lost = new HashSet<>();
    conditions.forEach((id, condition) -> {
      if (condition.isLost()) {
        lost.add(id);
      }
    });
    Map<Long, Set<Long>> leaderless = new HashMap<>();
    stores.forEach((id, watch) ->
        watch
            .vitals()
            .map(Vitals::leaderlessRegions)
            .filter(regions -> !regions.isEmpty())
            .ifPresent(regions -> leaderless.put(id, Set.copyOf(regions))));
    return new RegionSurvey.Outages(lost, leaderless);
  }

  private List<Finding> checkRegions(ClusterImage image, RegionSurvey.Outages outages) {
    RegionSurvey latest = survey;
    boolean healthy = latest != null && latest.findings().isEmpty();
    int interval = healthy ? image.regions().size() / REGIONS_PER_TICK : 0;
    boolean due = ticks - surveyedTick >= Math.max(SURVEY_TICKS, interval);
    if (due || latest == null || !latest.outages().equals(outages)) {
      latest = new RegionSurvey(image, session.cluster().placement().current(), outages);
      survey = latest;
      surveyedTick = ticks;
    }
    return latest.findings();
  }

  private List<Finding> checkLogBackup(long now) {
    long lagLimitMillis =
        stores.values().stream()
            .flatMap(watch -> watch.vitals().stream())
            .mapToLong(Vitals::logLagLimitMillis)
            .filter(millis -> millis > 0)
            .max()
            .orElse(LOG_LAG_LIMIT_MILLIS);
    return LogBackupTask.readAll(session.meta()).stream()
        .flatMap(task -> task.finding(lagLimitMillis, now).stream())
        .toList();
  }

  private List<Finding> checkGc(long now) {
    if (session.gc().globalBarriers().stream().anyMatch(b -> b.id().equals(CopyMerge.GC_BARRIER))) {
      return List.of(
          Finding.of(
              Kind.PD_RESTORED,
              Severity.WARNING,
              "",
              "PD was restored or rebuilt, and has paused GC for a day",
              "Check its settings, above all `gc.retention`, and your log backup tasks and"
                  + " changefeeds. Then run `rutile pd-ctl service-gc-safepoint delete pd-restored`."));
    }
    return GcStatus.read(session.gc()).finding(garbageSinceMillis.getAsLong(), now).stream()
        .toList();
  }

  /**
   * Runs a check, and turns its failure into a finding. Clients write the keys that these checks
   * read, and a corrupt key must not hide other findings.
   */
  private static List<Finding> runGuarded(String subject, Supplier<List<Finding>> check) {
    try {
      return check.get();
    } catch (RutileException e) {
      Finding failed =
          Finding.of(
              Kind.UNKNOWN,
              Severity.WARNING,
              subject,
              "The state of " + subject + " cannot be read",
              "Repair or delete the key in PD's etcd API.");
      return List.of(failed.withDetails(List.of(String.valueOf(e.getMessage()))));
    }
  }
}
