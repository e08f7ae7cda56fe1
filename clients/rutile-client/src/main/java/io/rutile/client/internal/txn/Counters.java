package io.rutile.client.internal.txn;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.Entry;
import io.rutile.client.internal.route.Escaped;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Arithmetic on counters, which are stored as eight big-endian bytes. Overflows and malformed
 * values fail with a REJECTED error that names the key.
 */
final class Counters {
  private Counters() {}

  /** Returns the counter's value plus {@code delta}. An absent value counts as 0. */
  static byte[] plus(byte[] key, Optional<byte[]> value, long delta) {
    long base = value.map(bytes -> decode(key, bytes)).orElse(0L);
    return ByteBuffer.allocate(Long.BYTES).putLong(sum(key, base, delta)).array();
  }

  /** Returns the stored entries with the increments applied, in key order. */
  static List<Entry> plus(List<Entry> stored, Map<byte[], Long> increments) {
    Map<byte[], byte[]> values = new TreeMap<>(Bytes.ORDER);
    stored.forEach(entry -> values.put(entry.key(), entry.value()));
    increments.forEach(
        (key, delta) -> values.put(key, plus(key, Optional.ofNullable(values.get(key)), delta)));
    return values.entrySet().stream().map(e -> new Entry(e.getKey(), e.getValue())).toList();
  }

  static long sum(byte[] key, long base, long delta) {
    try {
      return Math.addExact(base, delta);
    } catch (ArithmeticException e) {
      throw invalidCounter(key, base + " + " + delta + " overflows a long");
    }
  }

  private static long decode(byte[] key, byte[] value) {
    if (value.length != Long.BYTES) {
      throw invalidCounter(key, "a counter has 8 bytes, but its value has " + value.length);
    }
    return ByteBuffer.wrap(value).getLong();
  }

  private static RequestException invalidCounter(byte[] key, String reason) {
    String message = "cannot add to key \"" + Escaped.of(key) + "\": " + reason;
    return new RequestException(Kind.REJECTED, message).withKey(key);
  }
}
