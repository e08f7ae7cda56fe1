package io.rutile.pd.monitor;

import io.rutile.pd.monitor.Finding.Severity;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Tracks when each {@link Finding} first appeared, and reports its start and end as timeline
 * events. Owned by: the health check's thread.
 */
final class OpenFindings {
  private final Consumer<Event> events;
  private Map<String, Finding> open = Map.of();

  OpenFindings(Consumer<Event> events) {
    this.events = events;
  }

  /** Returns the findings with their start times. */
  List<Finding> update(List<Finding> findings, long nowMillis) {
    Map<String, Finding> current = new LinkedHashMap<>();
    for (Finding finding : findings) {
      Finding known = open.get(finding.identity());
      current.put(
          finding.identity(),
          finding.withStartTime(known == null ? nowMillis : known.sinceMillis()));
      if (known == null) {
        report(finding, new Event(nowMillis, finding.severity().toString(), finding.summary()));
      }
    }
    open.forEach((identity, finding) -> {
      if (!current.containsKey(identity)) {
        String duration = FindingText.duration(nowMillis - finding.sinceMillis());
        report(
            finding,
            new Event(nowMillis, "ended", finding.summary() + " (lasted " + duration + ")"));
      }
    });
    open = current;
    return List.copyOf(current.values());
  }

  private void report(Finding finding, Event event) {
    if (finding.severity() != Severity.NOTICE) {
      events.accept(event);
    }
  }
}
