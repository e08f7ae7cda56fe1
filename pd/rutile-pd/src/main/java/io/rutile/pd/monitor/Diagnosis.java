package io.rutile.pd.monitor;

import io.rutile.dashboard.Vitals;
import io.rutile.pd.monitor.Finding.Kind;
import io.rutile.pd.monitor.Finding.Severity;
import java.util.List;
import java.util.Map;

/**
 * The result of one health check. The JSON of this record is a public API.
 *
 * @param status {@code critical}, {@code warning}, {@code unknown} or {@code ok}
 * @param findings the problems found, most severe first
 * @param stores the condition of each store by ID
 * @param scrubs the status of each store's scrub (background checksum verification), by ID, for the
 *     stores that report one
 */
public record Diagnosis(
    long millis,
    String status,
    List<Finding> findings,
    Map<Long, StoreCondition> stores,
    int regions,
    Map<Long, Vitals.Scrub> scrubs) {

  Diagnosis withScrubs(Map<Long, Vitals.Scrub> byStore) {
    return new Diagnosis(millis, status, findings, stores, regions, byStore);
  }

  static Diagnosis of(
      long millis, List<Finding> findings, Map<Long, StoreCondition> stores, int regions) {
    List<Finding> sorted = findings.stream().sorted(Finding.WORST_FIRST).toList();
    return new Diagnosis(millis, status(sorted), sorted, stores, regions, Map.of());
  }

  private static String status(List<Finding> sorted) {
    if (!sorted.isEmpty() && sorted.getFirst().severity() != Severity.NOTICE) {
      return sorted.getFirst().severity().toString();
    }
    return sorted.stream().anyMatch(finding -> finding.kind() == Kind.UNKNOWN) ? "unknown" : "ok";
  }

  /** The response of a member that cannot get a diagnosis from a leader. */
  public static Diagnosis withoutLeader(long millis, String reason) {
    Finding finding =
        Finding.of(
            Kind.PD_NO_LEADER,
            Severity.CRITICAL,
            "",
            "PD has no leader: clients cannot start transactions",
            "An election takes a few seconds. If this lasts, restart the PD members that are down"
                + " or repair the network between them. If a majority is lost for good, start a"
                + " survivor with `--force-new-cluster`.");
    return of(
        millis, List.of(finding.withDetails(List.of(reason)).withStartTime(millis)), Map.of(), 0);
  }

  /** The response of a leader before its first check. */
  static Diagnosis pending(long millis) {
    Finding finding =
        Finding.of(
            Kind.UNKNOWN, Severity.NOTICE, "", "The new PD leader is checking the cluster", "");
    return of(millis, List.of(finding.withStartTime(millis)), Map.of(), 0);
  }
}
