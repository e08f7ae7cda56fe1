package io.rutile.pd.monitor;

import io.rutile.base.text.Texts;
import io.rutile.pd.cluster.StoreProgress.Action;
import io.rutile.pd.cluster.StoreProgress.Progress;
import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import io.rutile.pd.schedule.StallDetector.Stall;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Builds the health check's findings for store removals, repairs and other long operations, with
 * the remaining time or the reason why an operation makes no progress.
 */
final class SchedulingFindings {
  private SchedulingFindings() {}

  static List<Finding> of(List<Stall> stalls, Map<Long, Progress> progress) {
    List<Finding> findings = new ArrayList<>();
    stalls.forEach(stall -> findings.add(stalled(stall)));
    progress.forEach((storeId, storeProgress) -> {
      if (storeProgress.mibPerSecond() > 0
          && storeProgress.action() != Action.BALANCING
          && stalls.stream().noneMatch(stall -> stall.storeId() == storeId)) {
        findings.add(moving(storeId, storeProgress));
      }
    });
    // A rebalance may involve every store, so only its slowest receiver is reported.
    progress.values().stream()
        .filter(storeProgress ->
            storeProgress.action() == Action.BALANCING && storeProgress.mibPerSecond() > 0)
        .max(Comparator.comparingDouble(Progress::leftSeconds))
        .ifPresent(slowest -> findings.add(moving(0, slowest)));
    return findings;
  }

  private static Finding stalled(Stall stall) {
    String description =
        switch (stall.work()) {
          case REMOVAL -> "Removing store ";
          case REPAIR -> "Replacing the replicas of store ";
          case EVICTION -> "Evicting the leaders of store ";
          case FILLING -> "Filling store ";
        };
    return Finding.of(
            Kind.SCHEDULING_STALLED,
            Severity.WARNING,
            stall.storeId() + "/" + stall.work().name().toLowerCase(Locale.ROOT),
            description + stall.storeId() + " is making no progress",
            "PD continues once the cause is resolved. Fix it, or add a store.")
        .withDetails(List.of(stall.reason()));
  }

  private static Finding moving(long storeId, Progress progress) {
    String description =
        switch (progress.action()) {
          case PREPARING -> "Store " + storeId + " is being filled";
          case REMOVING -> "Store " + storeId + " is being removed";
          case REPAIRING -> "Store " + storeId + " is having its replicas replaced";
          case BALANCING -> "Replicas are being rebalanced";
        };
    return Finding.of(
        Kind.DATA_MOVING,
        Severity.NOTICE,
        progress.action() == Action.BALANCING ? "" : Long.toString(storeId),
        Texts.format(
            "%s: %d%% done, about %s left",
            description,
            (int) (progress.done() * 100),
            FindingText.duration((long) (progress.leftSeconds() * 1000))),
        "");
  }
}
