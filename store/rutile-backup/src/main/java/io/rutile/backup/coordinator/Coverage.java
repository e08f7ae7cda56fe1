package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.proto.kvrpcpb.KeyRange;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The key ranges that no store has answered for yet. Not thread-safe. */
final class Coverage {
  private final TreeMap<ByteString, KeySpan> missing = new TreeMap<>(KeySpan.ORDER);

  /**
   * @param spans disjoint; adjacent ones stay separate, so that no answer crosses their boundary
   */
  Coverage(List<KeySpan> spans) {
    spans.forEach(this::add);
  }

  private void add(KeySpan span) {
    missing.put(span.start(), span);
  }

  /** Marks a span as covered. Returns false, and changes nothing, unless all of it was missing. */
  boolean cover(KeySpan span) {
    Map.Entry<ByteString, KeySpan> entry = missing.floorEntry(span.start());
    if (entry == null || span.isEmpty() || !span.equals(span.intersect(entry.getValue()))) {
      return false;
    }
    KeySpan hole = entry.getValue();
    missing.remove(hole.start());
    if (!hole.start().equals(span.start())) {
      add(new KeySpan(hole.start(), span.start()));
    }
    if (!hole.end().equals(span.end())) {
      add(new KeySpan(span.end(), hole.end()));
    }
    return true;
  }

  /** The first missing ranges; empty when everything is covered. */
  List<KeyRange> missing(int limit) {
    return missing.values().stream()
        .limit(limit)
        .map(hole -> KeyRange.newBuilder().setStartKey(hole.start()).setEndKey(hole.end()).build())
        .toList();
  }
}
