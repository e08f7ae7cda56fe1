package io.rutile.coprocessor.function;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Parses and formats IP addresses. Parsing is as strict as TiKV's: no leading zeros or zone IDs.
 */
final class IpAddress {
  static final int V4_LENGTH = 4;
  static final int V6_LENGTH = 16;

  private static final int GROUPS = 8;

  private final byte[] text;
  private final int end;
  private int pos;
  private boolean endsInV4;

  private IpAddress(byte[] text, int from, int to) {
    this.text = text;
    this.pos = from;
    this.end = to;
  }

  /** Returns the four bytes of an IPv4 address, or null if it is invalid. */
  static byte @Nullable [] parseV4(byte[] text, int from, int to) {
    IpAddress reader = new IpAddress(text, from, to);
    byte[] address = reader.readV4();
    return reader.pos == to ? address : null;
  }

  /** Returns the 16 bytes of an IPv6 address, or null if it is invalid. */
  static byte @Nullable [] parseV6(byte[] text, int from, int to) {
    IpAddress reader = new IpAddress(text, from, to);
    byte[] address = new byte[V6_LENGTH];
    int groups = reader.readGroups(address, GROUPS);
    if (groups < GROUPS) {
      if (reader.endsInV4 || !reader.consume(':') || !reader.consume(':')) {
        return null;
      }
      // "::" stands for at least one group.
      byte[] tail = new byte[V6_LENGTH];
      int tailGroups = reader.readGroups(tail, GROUPS - groups - 1);
      System.arraycopy(tail, 0, address, V6_LENGTH - tailGroups * 2, tailGroups * 2);
    }
    return reader.pos == to ? address : null;
  }

  private boolean consume(char expected) {
    if (pos == end || text[pos] != expected) {
      return false;
    }
    pos++;
    return true;
  }

  /** Reads a number of at most {@code digits} digits, or returns -1. */
  private int readNumber(int radix, int digits) {
    int start = pos;
    int value = 0;
    while (pos < end && pos < start + digits && Character.digit(text[pos], radix) >= 0) {
      value = value * radix + Character.digit(text[pos++], radix);
    }
    boolean tooLong = pos < end && Character.digit(text[pos], radix) >= 0;
    return pos == start || tooLong ? -1 : value;
  }

  private byte @Nullable [] readV4() {
    byte[] address = new byte[V4_LENGTH];
    for (int i = 0; i < V4_LENGTH; i++) {
      if (i > 0 && !consume('.')) {
        return null;
      }
      int start = pos;
      int value = readNumber(10, 3);
      if (value < 0 || value > 0xFF || pos - start > 1 && text[start] == '0') {
        return null;
      }
      address[i] = (byte) value;
    }
    return address;
  }

  /** Reads colon-separated groups and returns their count. The last two may be in IPv4 notation. */
  private int readGroups(byte[] address, int max) {
    for (int i = 0; i < max; i++) {
      int start = pos;
      if (i < max - 1 && (i == 0 || consume(':'))) {
        byte[] v4Bytes = readV4();
        if (v4Bytes != null) {
          System.arraycopy(v4Bytes, 0, address, i * 2, V4_LENGTH);
          endsInV4 = true;
          return i + 2;
        }
      }
      pos = start;
      int value = i == 0 || consume(':') ? readNumber(16, 4) : -1;
      if (value < 0) {
        pos = start;
        return i;
      }
      address[i * 2] = (byte) (value >> 8);
      address[i * 2 + 1] = (byte) value;
    }
    return max;
  }

  /** Formats an address of 4 or 16 bytes. Returns null for any other length. */
  static @Nullable String format(byte[] bytes) {
    if (bytes.length == V4_LENGTH) {
      return (bytes[0] & 0xFF)
          + "."
          + (bytes[1] & 0xFF)
          + "."
          + (bytes[2] & 0xFF)
          + "."
          + (bytes[3] & 0xFF);
    }
    if (bytes.length != V6_LENGTH) {
      return null;
    }
    if (isMapped(bytes)) {
      return "::ffff:" + format(Arrays.copyOfRange(bytes, V6_LENGTH - V4_LENGTH, V6_LENGTH));
    }
    int zeroRunStart = 0;
    int zeroRunLength = 1;
    for (int i = 0; i < GROUPS; i++) {
      int length = 0;
      while (i + length < GROUPS && group(bytes, i + length) == 0) {
        length++;
      }
      if (length > zeroRunLength) {
        zeroRunStart = i;
        zeroRunLength = length;
      }
    }
    StringBuilder address = new StringBuilder();
    for (int i = 0; i < GROUPS; i++) {
      if (zeroRunLength > 1 && i == zeroRunStart) {
        address.append("::");
        i += zeroRunLength - 1;
        continue;
      }
      boolean first = address.isEmpty() || address.charAt(address.length() - 1) == ':';
      address.append(first ? "" : ":").append(Integer.toHexString(group(bytes, i)));
    }
    return address.toString();
  }

  private static int group(byte[] bytes, int number) {
    return (bytes[number * 2] & 0xFF) << 8 | bytes[number * 2 + 1] & 0xFF;
  }

  /** Whether it is IPv4-mapped: {@code ::ffff:1.2.3.4}. */
  static boolean isMapped(byte[] bytes) {
    return startsWithZeros(bytes, 10) && bytes[10] == -1 && bytes[11] == -1;
  }

  /** Whether it is IPv4-compatible: {@code ::1.2.3.4}. */
  static boolean isCompatible(byte[] bytes) {
    return startsWithZeros(bytes, 12);
  }

  private static boolean startsWithZeros(byte[] bytes, int length) {
    if (bytes.length != V6_LENGTH) {
      return false;
    }
    for (int i = 0; i < length; i++) {
      if (bytes[i] != 0) {
        return false;
      }
    }
    return true;
  }
}
