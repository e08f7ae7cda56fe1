package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import java.util.Comparator;

/**
 * A range of user keys.
 *
 * @param end exclusive; empty for no bound
 */
public record KeySpan(ByteString start, ByteString end) {
  public static final KeySpan ALL = new KeySpan(ByteString.EMPTY, ByteString.EMPTY);

  static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

  public static KeySpan of(byte[] start, byte[] end) {
    return new KeySpan(ByteString.copyFrom(start), ByteString.copyFrom(end));
  }

  byte[] startKey() {
    return start.toByteArray();
  }

  byte[] endKey() {
    return end.toByteArray();
  }

  boolean isEmpty() {
    return !end.isEmpty() && ORDER.compare(start, end) >= 0;
  }

  boolean overlaps(KeySpan other) {
    return !intersect(other).isEmpty();
  }

  KeySpan intersect(KeySpan other) {
    return new KeySpan(
        ORDER.compare(start, other.start) >= 0 ? start : other.start,
        ByteString.copyFrom(Bytes.smallerEnd(endKey(), other.endKey())));
  }

  @Override
  public String toString() {
    return "[" + Bytes.hex(startKey()) + ", " + (end.isEmpty() ? "inf" : Bytes.hex(endKey())) + ")";
  }
}
