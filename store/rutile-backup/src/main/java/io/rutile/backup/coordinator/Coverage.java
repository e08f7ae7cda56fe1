package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The key ranges that no store's response has covered yet. Not thread-safe. */
final class Coverage {
  private final TreeMap<byte[], KeyRange> missing = new TreeMap<>(Bytes.ORDER);

  /** The spans must be disjoint. Adjacent ones stay separate, so no response spans two of them. */
  Coverage(List<KeyRange> spans) {
    spans.forEach(this::add);
  }

  private void add(KeyRange span) {
    missing.put(span.start(), span);
  }

  /** Marks a span as covered. Returns false, and does nothing, unless all of it was missing. */
  boolean cover(KeyRange span) {
    Map.Entry<byte[], KeyRange> entry = missing.floorEntry(span.start());
    if (entry == null || span.isEmpty() || !span.equals(span.intersection(entry.getValue()))) {
      return false;
    }
    KeyRange hole = entry.getValue();
    missing.remove(hole.start());
    if (!Arrays.equals(hole.start(), span.start())) {
      add(new KeyRange(hole.start(), span.start()));
    }
    if (!Arrays.equals(hole.end(), span.end())) {
      add(new KeyRange(span.end(), hole.end()));
    }
    return true;
  }

  /** Returns the first missing ranges; empty when everything is covered. */
  List<io.rutile.proto.kvrpcpb.KeyRange> missing(int limit) {
    return missing.values().stream()
        .limit(limit)
        .map(hole ->
            io.rutile.proto.kvrpcpb.KeyRange.newBuilder()
                .setStartKey(ByteString.copyFrom(hole.start()))
                .setEndKey(ByteString.copyFrom(hole.end()))
                .build())
        .toList();
  }
}
