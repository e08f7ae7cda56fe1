package io.rutile.backup.log;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The best known checkpoint of every key. Keys without a reported checkpoint stay at 0, so a hole
 * in PD's region list cannot be mistaken for progress. Used by one thread.
 */
final class CheckpointSpans {
  /** Checkpoints by start key. Each span ends where the next one starts. */
  private final NavigableMap<byte[], Long> spans = new TreeMap<>(Bytes.ORDER);

  CheckpointSpans() {
    spans.put(Bytes.EMPTY, 0L);
  }

  /** Records that all keys in [start, end) are logged at least up to the checkpoint. */
  void raise(byte[] start, byte[] end, long checkpoint) {
    spans.put(start, checkpointAt(start));
    if (end.length > 0) {
      spans.put(end, checkpointAt(end));
    }
    long previous = -1;
    for (var iterator = spansIn(start, end).entrySet().iterator(); iterator.hasNext(); ) {
      Map.Entry<byte[], Long> span = iterator.next();
      long raised = Math.max(span.getValue(), checkpoint);
      if (raised == previous) {
        iterator.remove();
      } else {
        span.setValue(raised);
      }
      previous = raised;
    }
  }

  /** Returns the lowest checkpoint of any key in the ranges, or 0 if there are no ranges. */
  long min(List<KeyRange> ranges) {
    long min = ranges.isEmpty() ? 0 : Long.MAX_VALUE;
    for (KeyRange range : ranges) {
      min = Math.min(min, checkpointAt(range.start()));
      for (long checkpoint : spansIn(range.start(), range.end()).values()) {
        min = Math.min(min, checkpoint);
      }
    }
    return min;
  }

  private long checkpointAt(byte[] key) {
    return spans.floorEntry(key).getValue();
  }

  private NavigableMap<byte[], Long> spansIn(byte[] start, byte[] end) {
    return end.length == 0 ? spans.tailMap(start, true) : spans.subMap(start, true, end, false);
  }
}
