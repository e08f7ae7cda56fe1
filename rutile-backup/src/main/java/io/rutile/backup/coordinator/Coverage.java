package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.proto.kvrpcpb.KeyRange;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** What of a range is still missing. An empty end means no bound. Owned by one thread at a time. */
public final class Coverage {
  private final TreeMap<byte[], byte[]> missing = new TreeMap<>(Bytes.ORDER);

  public Coverage(byte[] start, byte[] end) {
    missing.put(start, end);
  }

  private static boolean endsBefore(byte[] end, byte[] other) {
    return end.length > 0 && (other.length == 0 || Bytes.compare(end, other) < 0);
  }

  /**
   * Takes a part that is there now.
   *
   * @return false, and nothing has changed, when some of it was there before
   */
  public boolean cover(byte[] start, byte[] end) {
    Map.Entry<byte[], byte[]> hole = missing.floorEntry(start);
    if (hole == null || endsBefore(hole.getValue(), end) || isBehind(start, hole.getValue())) {
      return false;
    }
    missing.remove(hole.getKey());
    if (Bytes.compare(hole.getKey(), start) < 0) {
      missing.put(hole.getKey(), start);
    }
    if (endsBefore(end, hole.getValue())) {
      missing.put(end, hole.getValue());
    }
    return true;
  }

  private static boolean isBehind(byte[] key, byte[] end) {
    return end.length > 0 && Bytes.compare(key, end) >= 0;
  }

  public boolean isComplete() {
    return missing.isEmpty();
  }

  public List<KeyRange> missing() {
    return missing.entrySet().stream()
        .map(hole ->
            KeyRange.newBuilder()
                .setStartKey(ByteString.copyFrom(hole.getKey()))
                .setEndKey(ByteString.copyFrom(hole.getValue()))
                .build())
        .toList();
  }
}
