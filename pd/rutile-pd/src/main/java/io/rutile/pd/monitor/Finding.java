package io.rutile.pd.monitor;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * A problem that the health check found, and the advice for it. The JSON of this record is a public
 * API.
 *
 * @param subject the store ID, member or task that distinguishes findings of one kind; may be empty
 * @param advice what to do, with commands and settings in backticks; contains no user-supplied text
 * @param details further lines, such as errors that stores reported
 * @param regions the number of affected regions
 * @param ranges the first few affected key ranges
 * @param sinceMillis when this PD leader first saw the problem
 */
public record Finding(
    Kind kind,
    Severity severity,
    String subject,
    String summary,
    String advice,
    List<String> details,
    int regions,
    List<Range> ranges,
    long sinceMillis) {
  static final Comparator<Finding> WORST_FIRST =
      Comparator.comparing(Finding::severity).thenComparing(Finding::kind);

  /** The type of a problem. Findings of equal severity are listed in this order. */
  public enum Kind {
    PD_NO_LEADER,
    REGIONS_UNAVAILABLE,
    STORE_DOWN,
    STORE_STARTING,
    DISK_STALLED,
    DISK_FULL,
    DATA_CORRUPT,
    LATE_COMMIT,
    DISK_SLOW,
    REGIONS_ELECTING,
    REGIONS_UNDER_REPLICATED,
    PD_MEMBER_DOWN,
    STORE_NO_HEARTBEAT,
    SCHEDULING_STALLED,
    LOG_BACKUP,
    GC_STALLED,
    CLOCK_SKEW,
    DATA_REPAIRED,
    DATA_MOVING,
    PD_RESTORED,
    STATUS_PORT_UNREACHABLE,
    UNKNOWN;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** The severity of a problem, most severe first. */
  public enum Severity {
    /**
     * Requests fail, recent writes are not being backed up, or corrupt data is not being repaired.
     */
    CRITICAL,
    /** The cluster serves, but needs attention. */
    WARNING,
    NOTICE;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Adjacent regions. The keys are hexadecimal, as elsewhere in PD's API. */
  public record Range(String startKey, String endKey, int regions) {}

  static Finding of(Kind kind, Severity severity, Object subject, String summary, String advice) {
    return new Finding(
        kind, severity, subject.toString(), summary, advice, List.of(), 0, List.of(), 0);
  }

  /** A key that is stable for as long as the problem lasts, although the summary may change. */
  String identity() {
    return kind + "/" + severity + "/" + subject;
  }

  Finding withDetails(List<String> lines) {
    return new Finding(
        kind, severity, subject, summary, advice, lines, regions, ranges, sinceMillis);
  }

  Finding withRegions(int count, List<Range> affected) {
    return new Finding(
        kind, severity, subject, summary, advice, details, count, affected, sinceMillis);
  }

  Finding withStartTime(long millis) {
    return new Finding(kind, severity, subject, summary, advice, details, regions, ranges, millis);
  }
}
