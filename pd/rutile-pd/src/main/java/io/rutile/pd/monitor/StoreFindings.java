package io.rutile.pd.monitor;

import io.rutile.base.text.Texts;
import io.rutile.dashboard.Vitals;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.StoreInfo;
import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Builds the health check's {@link Finding}s about one store. */
final class StoreFindings {
  /** The clock skew at which a store is reported; it exceeds any retry delay of a heartbeat. */
  private static final long MAX_SKEW_MILLIS = 60_000;

  private final StoreWatch watch;
  private final StoreInfo store;
  private final ClusterImage image;

  private StoreFindings(StoreWatch watch, ClusterImage image) {
    this.watch = watch;
    this.store = watch.store();
    this.image = image;
  }

  static List<Finding> of(StoreWatch watch, StoreCondition condition, ClusterImage image) {
    StoreFindings builder = new StoreFindings(watch, image);
    return switch (condition) {
      case DOWN -> List.of(builder.down());
      case STARTING ->
          Stream.concat(Stream.of(builder.starting()), builder.corruption().stream()).toList();
      case UNKNOWN ->
          List.of(builder.finding(Kind.UNKNOWN, Severity.NOTICE, "has not reported yet", ""));
      case DISK_STALLED ->
          Stream.concat(Stream.of(builder.stalled()), builder.corruption().stream()).toList();
      case DISK_SLOW -> builder.withServingChecks(List.of(builder.slow()));
      case UP -> builder.withServingChecks(List.of());
    };
  }

  private Finding down() {
    String advice =
        store.isRemoving()
            ? "It is being removed. PD is rebuilding its replicas on other stores."
            : Texts.format(
                "Check its host and log, and restart it. If it is lost for good, run `rutile pd-ctl store"
                    + " delete %d --force` and start an empty store; otherwise PD moves its replicas to spare stores, if there are any, after"
                    + " %s (`max-store-down-time`).",
                store.id(),
                FindingText.duration(
                    image.config().schedule().maxStoreDownTime().duration().toMillis()));
    return finding(Kind.STORE_DOWN, Severity.WARNING, "is down", advice)
        .withDetails(watch.probeFailure());
  }

  private Finding starting() {
    return finding(
        Kind.STORE_STARTING,
        Severity.WARNING,
        "is starting",
        "It serves once it has opened its data. If that takes minutes, read its log.");
  }

  private Finding stalled() {
    long millis = watch.vitals().orElseThrow().diskStallMillis();
    return finding(
            Kind.DISK_STALLED,
            Severity.WARNING,
            "has a stalled disk",
            "Check the disk and the kernel log (`dmesg`). If it does not recover, stop the store so"
                + " that the others take over.")
        .withDetails(
            millis == 0
                ? List.of()
                : List.of("A write has been waiting for " + FindingText.duration(millis) + "."));
  }

  private Finding slow() {
    return finding(
            Kind.DISK_SLOW,
            Severity.WARNING,
            "has a slow disk",
            Texts.format(
                "Look for other load on the disk (`iostat -x 1`) or a throttled volume. To move its"
                    + " leaders away, run `rutile pd-ctl scheduler add evict-leader-scheduler %d`.",
                store.id()))
        .withDetails(
            List.of(
                store.isSlow()
                    ? "Its slow score is " + store.stats().getSlowScore() + " out of 100."
                    : "Raft log writes keep taking longer than `raftstore.inspect-interval`."));
  }

  private List<Finding> withServingChecks(List<Finding> known) {
    List<Finding> findings = new ArrayList<>(known);
    corruption().ifPresent(findings::add);
    watch.vitals().map(Vitals::lateCommit).map(this::lateCommit).ifPresent(findings::add);
    double lowSpaceRatio = image.config().schedule().lowSpaceRatio();
    if (store.refusesWrites()
        || store.isLowSpace(lowSpaceRatio, image.regions().onStore(store.id()))) {
      findings.add(lowOnSpace());
    }
    if (watch.lacksHeartbeats()) {
      findings.add(
          finding(
              Kind.STORE_NO_HEARTBEAT,
              Severity.WARNING,
              "is running but sends no heartbeats",
              "PD treats it as disconnected. Check its log, and that it can reach PD."));
    }
    clockSkew().ifPresent(findings::add);
    if (watch.isStatusPortBlocked()) {
      findings.add(
          finding(
                  Kind.STATUS_PORT_UNREACHABLE,
                  Severity.NOTICE,
                  "has a status port that PD cannot reach",
                  "Its load is not charted, and a failure takes 20 s to show. Check"
                      + " `--advertise-status-addr` and the firewall.")
              .withDetails(watch.probeFailure()));
    }
    return findings;
  }

  private Optional<Finding> corruption() {
    Finding finding =
        switch (watch.corruption().state()) {
          case NONE -> null;
          case REPAIRING ->
              finding(
                  Kind.DATA_CORRUPT,
                  Severity.WARNING,
                  "has corrupt data",
                  "PD replaces the affected replicas where that is safe. Check the disk and the"
                      + " kernel log (`dmesg`).");
          case STUCK ->
              finding(
                  Kind.DATA_CORRUPT,
                  Severity.CRITICAL,
                  "has corrupt data that is not being repaired",
                  "Bring back any store that is down, or add a store. If this store is low on space"
                      + " or replica scheduling is off, PD logs `keeping corrupt replicas` with the"
                      + " reason. If a second store is corrupt"
                      + " and you cannot add one, run `rutile pd-ctl operator add remove-damaged-peers "
                      + store.id()
                      + "`, which relies on a single intact replica until the repair ends. Do not"
                      + " empty this store: it may hold the only copy.");
          case REPAIRED ->
              finding(
                  Kind.DATA_REPAIRED,
                  Severity.NOTICE,
                  "had corrupt or unreadable data in the last day",
                  "Check the disk and the kernel log (`dmesg`), and replace the disk if this recurs.");
        };
    return Optional.ofNullable(finding)
        .map(found -> found.withDetails(watch.corruption().causes()));
  }

  private Finding lateCommit(String description) {
    return finding(
            Kind.LATE_COMMIT,
            Severity.WARNING,
            "applied a commit below its resolved ts in the last day",
            "Changefeeds, log backup and stale reads may have missed it. Take a full backup, resync"
                + " the changefeeds, and report it with the store's log.")
        .withDetails(List.of("The latest was " + description + "."));
  }

  /** Detects clock skew by comparing the send and arrival times of the last heartbeat. */
  private Optional<Finding> clockSkew() {
    long sentMillis = TimeUnit.SECONDS.toMillis(store.stats().getInterval().getEndTimestamp());
    long aheadMillis = sentMillis - TimeUnit.NANOSECONDS.toMillis(store.meta().getLastHeartbeat());
    if (sentMillis == 0 || Math.abs(aheadMillis) < MAX_SKEW_MILLIS) {
      return Optional.empty();
    }
    return Optional.of(
        finding(
            Kind.CLOCK_SKEW,
            Severity.WARNING,
            Texts.format(
                "has a clock that is %s %s the PD leader's",
                FindingText.duration(Math.abs(aheadMillis)),
                aheadMillis > 0 ? "ahead of" : "behind"),
            "Synchronize the clocks of both hosts. Until then, keys with a TTL may expire late."));
  }

  private Finding lowOnSpace() {
    boolean full = store.stats().getAvailable() == 0;
    if (!full && store.refusesWrites()) {
      return finding(
          Kind.DISK_FULL,
          Severity.WARNING,
          "is almost full and refuses leaders and writes",
          "Its free space is below `storage.reserve-space`. Free or add disk space, or add a store.");
    }
    return finding(
        Kind.DISK_FULL,
        full ? Severity.CRITICAL : Severity.WARNING,
        full
            ? "has a full disk and refuses writes"
            : Texts.format("has only %d%% of its disk free", (int) (store.availableRatio() * 100)),
        "Free or add disk space, or add a store. PD places no more replicas on this one.");
  }

  private Finding finding(Kind kind, Severity severity, String problem, String advice) {
    String summary = "Store " + store.id() + " (" + store.meta().getAddress() + ") " + problem;
    return Finding.of(kind, severity, store.id(), summary, advice);
  }
}
