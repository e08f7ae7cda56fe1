package io.rutile.pd.schedule.schedulers;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Replica moves that the stores' free space may not reflect yet. PD averages free space over ten
 * minutes, and a source frees its space only in a later compaction. Without this, region balance
 * would overshoot for that long, and then move everything back. A move counts from when it is
 * planned, even if it fails later.
 *
 * <p>Owned by: the cluster loop.
 */
final class RecentMoves {
  private static final long LAG_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final long JUST_MOVED_NANOS = TimeUnit.MINUTES.toNanos(5);

  private record Move(long region, long source, long target, long sizeMib, long nanos) {}

  private final Deque<Move> moves = new ArrayDeque<>();
  private final Map<Long, Long> gainedMib = new HashMap<>();
  private final Map<Long, Move> latestByRegion = new HashMap<>();

  void add(long region, long source, long target, long sizeMib, long nowNanos) {
    Move move = new Move(region, source, target, sizeMib, nowNanos);
    moves.add(move);
    latestByRegion.put(region, move);
    shift(source, target, sizeMib);
  }

  void expire(long nowNanos) {
    while (!moves.isEmpty() && nowNanos - moves.getFirst().nanos > LAG_NANOS) {
      Move move = moves.removeFirst();
      latestByRegion.remove(move.region, move);
      shift(move.source, move.target, -move.sizeMib);
    }
  }

  boolean hasJustMoved(long region, long nowNanos) {
    Move latest = latestByRegion.get(region);
    return latest != null && nowNanos - latest.nanos <= JUST_MOVED_NANOS;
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
