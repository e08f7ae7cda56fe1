package io.rutile.pd.schedule.schedulers;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Replica moves that the stores' free space may not reflect yet. PD averages free space over ten
 * minutes, and a source frees its space only in a later compaction. Without this, region balance
 * would overshoot for that long, and then move everything back.
 *
 * <p>Owned by: the cluster loop.
 */
final class RecentMoves {
  private static final long LAG_NANOS = TimeUnit.MINUTES.toNanos(10);

  private record Move(long source, long target, long sizeMib, long nanos) {}

  private final Deque<Move> moves = new ArrayDeque<>();
  private final Map<Long, Long> gainedMib = new HashMap<>();

  void add(long source, long target, long sizeMib, long nowNanos) {
    moves.add(new Move(source, target, sizeMib, nowNanos));
    shift(source, target, sizeMib);
  }

  void expire(long nowNanos) {
    while (!moves.isEmpty() && nowNanos - moves.getFirst().nanos > LAG_NANOS) {
      Move move = moves.removeFirst();
      shift(move.source, move.target, -move.sizeMib);
    }
  }

  /** The net size of the regions that moved to a store; negative if more left it. */
  long gainedMib(long store) {
    return gainedMib.getOrDefault(store, 0L);
  }

  private void shift(long source, long target, long sizeMib) {
    gainedMib.merge(source, -sizeMib, Long::sum);
    gainedMib.merge(target, sizeMib, Long::sum);
  }
}
