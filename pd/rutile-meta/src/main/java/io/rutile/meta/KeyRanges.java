package io.rutile.meta;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.bytes.Bytes;
import java.util.Comparator;

/**
 * Key ranges in etcd's notation: an empty end selects a single key, and a single zero byte means no
 * upper bound.
 */
public final class KeyRanges {
  public static final Comparator<ByteString> ORDER = KeyRanges::compare;

  public static final ByteString UNBOUNDED_END = ByteString.copyFrom(new byte[] {0});

  private KeyRanges() {}

  /** Compares unsigned bytes. Protobuf's comparator would allocate two iterators per call. */
  private static int compare(ByteString a, ByteString b) {
    int common = Math.min(a.size(), b.size());
    for (int i = 0; i < common; i++) {
      int order = Byte.compareUnsigned(a.byteAt(i), b.byteAt(i));
      if (order != 0) {
        return order;
      }
    }
    return Integer.compare(a.size(), b.size());
  }

  /** Returns the end of the range of all keys that start with {@code prefix}. */
  public static ByteString prefixEnd(ByteString prefix) {
    byte[] end = Bytes.prefixEnd(prefix.toByteArray());
    return end.length == 0 ? UNBOUNDED_END : UnsafeByteOperations.unsafeWrap(end);
  }

  public static boolean isSingleKey(ByteString rangeEnd) {
    return rangeEnd.isEmpty();
  }

  public static boolean isUnbounded(ByteString rangeEnd) {
    return rangeEnd.size() == 1 && rangeEnd.byteAt(0) == 0;
  }

  public static boolean contains(ByteString key, ByteString rangeEnd, ByteString candidate) {
    if (isSingleKey(rangeEnd)) {
      return key.equals(candidate);
    }
    return ORDER.compare(candidate, key) >= 0
        && (isUnbounded(rangeEnd) || ORDER.compare(candidate, rangeEnd) < 0);
  }
}
