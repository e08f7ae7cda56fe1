package io.rutile.pd.monitor;

import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.operator.Operator;
import io.rutile.proto.pdpb.OperatorStatus;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Turns operators and Raft elections into timeline events. Those of one call are aggregated,
 * because a large cluster has thousands. Owned by: the recorder's thread.
 */
final class SchedulingEvents {
  private RegionImage previous = RegionImage.EMPTY;
  private Set<Operator> reported = Set.of();

  /**
   * Returns the events since the previous call.
   *
   * @param running the operators in flight, as of {@code regions}
   * @param ended the finished operators that PD still keeps, as of {@code regions}
   */
  List<Event> collect(
      RegionImage regions, List<Operator> running, List<Operator> ended, long nowMillis) {
    List<Operator> newlyEnded =
        ended.stream().filter(operator -> !reported.contains(operator)).toList();
    reported = Set.copyOf(ended);
    Map<String, List<Operator>> groups = new LinkedHashMap<>();
    Set<Long> scheduled = new HashSet<>();
    running.forEach(operator -> scheduled.add(operator.regionId()));
    for (Operator operator : newlyEnded) {
      scheduled.add(operator.regionId());
      groups
          .computeIfAbsent(operator.description() + operator.status(), _ -> new ArrayList<>())
          .add(operator);
    }
    List<Event> events = new ArrayList<>(elections(regions, scheduled, nowMillis));
    groups
        .values()
        .forEach(group -> events.add(new Event(nowMillis, Event.OPERATOR, describe(group))));
    previous = regions;
    return events;
  }

  /** Returns an event for the leader changes that no operator caused. */
  private List<Event> elections(RegionImage regions, Set<Long> scheduled, long nowMillis) {
    List<Long> oldStores = new ArrayList<>();
    regions
        .byId()
        .forEachNotIn(
            previous.byId(),
            (id, region) -> {
              RegionInfo before = previous.region(id);
              long oldStore = before == null ? 0 : before.leaderStoreId();
              if (oldStore != 0
                  && region.isReported()
                  && region.leaderStoreId() != oldStore
                  && !scheduled.contains(id)) {
                oldStores.add(oldStore);
              }
            });
    if (oldStores.isEmpty()) {
      return List.of();
    }
    String text =
        FindingText.count(oldStores.size(), "region", "regions")
            + " elected a new leader, taking over from "
            + FindingText.stores(Set.copyOf(oldStores));
    return List.of(new Event(nowMillis, "election", text));
  }

  private static String describe(List<Operator> group) {
    Operator first = group.getFirst();
    String outcome = outcome(first.status());
    if (group.size() > 1) {
      return group.size() + " " + first.description() + " operators " + outcome;
    }
    String detail =
        first.endReason().isEmpty()
            ? first.steps().stream().map(String::valueOf).collect(Collectors.joining(", "))
            : first.endReason();
    return first.description() + " of region " + first.regionId() + " " + outcome + ": " + detail;
  }

  private static String outcome(OperatorStatus status) {
    return switch (status) {
      case SUCCESS -> "finished";
      case TIMEOUT -> "timed out";
      case CANCEL, REPLACE -> "canceled";
      case RUNNING, UNRECOGNIZED -> throw new IllegalArgumentException("operator has not ended");
    };
  }
}
