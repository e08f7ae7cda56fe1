package io.rutile.coprocessor.eval;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneOffsetTransitionRule;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A time zone as a table of offsets, so that a column of times can be converted without allocating
 * per row. As in TiKV, the table ends with 2099, after which the last offset applies. Immutable.
 */
public final class Zone {
  /** Returned by {@link #toEpochSecond} for a local time in a gap, such as the start of DST. */
  public static final long IN_GAP = Long.MIN_VALUE;

  public static final Zone UTC = ofOffset(0);

  private static final Map<ZoneId, Zone> CACHE = new ConcurrentHashMap<>();

  private static final int LAST_YEAR = 2099;
  private static final long MAX_OFFSET = 24 * 3600;

  /** The epoch second at which each offset takes effect. The first is {@code Long.MIN_VALUE}. */
  private final long[] starts;

  private final int[] offsets;

  private Zone(long[] starts, int[] offsets) {
    this.starts = starts;
    this.offsets = offsets;
  }

  /** A fixed offset, in seconds east of UTC. Any offset of less than a day is allowed. */
  public static Zone ofOffset(int seconds) {
    return new Zone(new long[] {Long.MIN_VALUE}, new int[] {seconds});
  }

  public static Zone of(ZoneId zone) {
    return CACHE.computeIfAbsent(zone, Zone::build);
  }

  private static Zone build(ZoneId zone) {
    ZoneRules rules = zone.getRules();
    List<ZoneOffsetTransition> transitions = new ArrayList<>(rules.getTransitions());
    int year =
        transitions.isEmpty() ? LAST_YEAR : transitions.getLast().getDateTimeAfter().getYear();
    LocalDateTime last = transitions.isEmpty() ? null : transitions.getLast().getDateTimeBefore();
    for (; year <= LAST_YEAR; year++) {
      for (ZoneOffsetTransitionRule rule : rules.getTransitionRules()) {
        ZoneOffsetTransition transition = rule.createTransition(year);
        if (last == null || transition.getDateTimeBefore().isAfter(last)) {
          transitions.add(transition);
        }
      }
    }
    transitions.sort(null);
    long[] starts = new long[transitions.size() + 1];
    int[] offsets = new int[starts.length];
    starts[0] = Long.MIN_VALUE;
    ZoneOffset first = rules.getOffset(Instant.MIN);
    offsets[0] = first.getTotalSeconds();
    for (int i = 1; i < starts.length; i++) {
      starts[i] = transitions.get(i - 1).toEpochSecond();
      offsets[i] = transitions.get(i - 1).getOffsetAfter().getTotalSeconds();
    }
    return new Zone(starts, offsets);
  }

  /** The offset at this epoch second, in seconds east of UTC. */
  public int offsetAt(long epochSecond) {
    return offsets[spanAt(epochSecond)];
  }

  /** The earliest epoch second whose local time is {@code localSecond}, or {@link #IN_GAP}. */
  public long toEpochSecond(long localSecond) {
    for (int i = spanAt(localSecond - MAX_OFFSET); i < starts.length; i++) {
      long second = localSecond - offsets[i];
      if (second < starts[i]) {
        return IN_GAP;
      }
      if (i + 1 == starts.length || second < starts[i + 1]) {
        return second;
      }
    }
    return IN_GAP;
  }

  /** The epoch second of the transition that skipped {@code localSecond}. */
  public long gapTransition(long localSecond) {
    int i = spanAt(localSecond - MAX_OFFSET);
    while (i + 1 < starts.length && localSecond - offsets[i] >= starts[i + 1]) {
      i++;
    }
    return starts[i];
  }

  private int spanAt(long epochSecond) {
    int low = 0;
    int high = starts.length - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (starts[middle] <= epochSecond) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }
}
