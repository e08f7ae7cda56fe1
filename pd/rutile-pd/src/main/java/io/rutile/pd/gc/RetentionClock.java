package io.rutile.pd.gc;

import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCodes;
import io.rutile.meta.MetaKv;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes the cutoff timestamp for {@code gc.retention}, counting only time that is known to have
 * passed. Simply subtracting the retention from the newest timestamp would make GC collect all
 * history as soon as PD's wall clock jumped ahead.
 *
 * <p>If the TSO advances more than the monotonic clock between two GC rounds, the excess is
 * recorded as a gap, which does not count toward the retention. A new leader cannot distinguish
 * downtime from a clock jump, so the whole time since its predecessor's last round is also a gap.
 * Gaps are kept in the replicated store until the cutoff has passed them.
 *
 * <p>Owned by: the retention worker, during one leader term.
 */
final class RetentionClock {
  /**
   * Stores the TSO's physical time at the last round, followed by the start and end of each gap,
   * all in milliseconds.
   */
  static final String PATH = "/rutile/gc/tso-gaps";

  /**
   * How far the TSO may get ahead of the monotonic clock before a gap is recorded. The TSO follows
   * the wall clock in steps, and lags when PD is busy.
   */
  private static final long TOLERANCE_MILLIS = 1_000;

  private static final int MAX_GAPS = 64;

  private record Gap(long startMillis, long endMillis) {}

  private record StoredState(long lastMillis, List<Gap> gaps) {}

  private final Clock clock;
  private final MetaKv meta;
  private @Nullable Long lastRoundNanos;

  RetentionClock(Clock clock, MetaKv meta) {
    this.clock = clock;
    this.meta = meta.exempt();
  }

  /** Returns a timestamp at least {@code retention} older than {@code now}, not counting gaps. */
  long cutoff(long now, Duration retention) {
    long nanos = clock.monotonicNanos();
    long nowMillis = TimeStamp.physicalMillis(now);
    StoredState stored = load(nowMillis);
    List<Gap> gaps = new ArrayList<>(stored.gaps);
    long expectedMillis =
        stored.lastMillis
            + (lastRoundNanos == null ? 0 : TimeUnit.NANOSECONDS.toMillis(nanos - lastRoundNanos));
    if (nowMillis - expectedMillis > TOLERANCE_MILLIS) {
      gaps.add(new Gap(expectedMillis, nowMillis));
    }
    long targetMillis = nowMillis - retention.toMillis();
    int oldest = gaps.size();
    while (oldest > 0 && gaps.get(oldest - 1).endMillis > targetMillis) {
      Gap gap = gaps.get(--oldest);
      targetMillis -= gap.endMillis - gap.startMillis;
    }
    gaps.subList(0, oldest).clear();
    if (gaps.size() > MAX_GAPS) {
      long startMillis = gaps.removeFirst().startMillis;
      gaps.set(0, new Gap(startMillis, gaps.getFirst().endMillis));
    }
    meta.put(
        PATH,
        nowMillis
            + gaps.stream()
                .map(gap -> " " + gap.startMillis + " " + gap.endMillis)
                .collect(Collectors.joining()));
    lastRoundNanos = nanos;
    return TimeStamp.compose(Math.max(0, targetMillis), 0);
  }

  /** Called when the retention is turned off. */
  void reset() {
    meta.delete(PATH);
  }

  private StoredState load(long nowMillis) {
    String text = meta.getString(PATH);
    if (text == null) {
      return new StoredState(nowMillis, List.of());
    }
    try {
      List<Long> millis = Arrays.stream(text.split(" ")).map(Long::valueOf).toList();
      List<Gap> gaps = new ArrayList<>();
      for (int i = 1; i + 1 < millis.size(); i += 2) {
        gaps.add(new Gap(millis.get(i), millis.get(i + 1)));
      }
      return new StoredState(millis.getFirst(), gaps);
    } catch (NumberFormatException e) {
      throw new CorruptionException(
          ErrorCodes.SERVER_CONFIG, "PD's key " + PATH + " is corrupt; delete it", e);
    }
  }
}
