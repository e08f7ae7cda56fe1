package io.rutile.txn.scheduler;

import io.rutile.base.threshold.Threshold;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits how many large batches of one transaction are in flight. A client sends over a hundred at
 * once, and small transactions would queue behind all of them in the scheduler, the Raft log and
 * apply.
 *
 * <p>Each transaction has a fixed number of lanes, and each lane runs one batch at a time. A large
 * batch is assigned to a lane round-robin. A lane is implemented as an extra latch, so waiting for
 * it honors deadlines and cannot deadlock. Thread-safe.
 */
final class BatchLanes {
  /** Half the size at which TiKV's clients split a transaction into batches. */
  static final int LARGE_BYTES = Threshold.of(8 << 10);

  /** Lanes per scheduler thread: enough to keep it busy while earlier batches are replicated. */
  static final int LANES_PER_THREAD = 8;

  private final AtomicInteger next = new AtomicInteger();

  /** Returns {@code latchKeys}, plus the latch key of a lane if the command is a large batch. */
  List<byte[]> withLane(Work<?> work, List<byte[]> latchKeys, int schedulerThreads) {
    if (work.writeBytes() < LARGE_BYTES
        || !(work instanceof CommandWork<?> batch)
        || batch.command().batchStartTs() == 0) {
      return latchKeys;
    }
    int lane = Math.floorMod(next.getAndIncrement(), LANES_PER_THREAD * schedulerThreads);
    List<byte[]> keys = new ArrayList<>(latchKeys);
    keys.add(
        ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
            .putLong(batch.command().batchStartTs())
            .putInt(lane)
            .array());
    return keys;
  }
}
