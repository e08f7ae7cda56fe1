package io.rutile.client.internal.txn;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.client.internal.route.RequestException;
import io.rutile.client.internal.route.RequestException.Kind;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The user keys and ranges that a serializable transaction has read from its snapshot. Once the set
 * exceeds its limit, it is cleared. After that, only a commit that needs validation fails, so a
 * read-only transaction can read any amount. Guarded by its transaction.
 */
final class ReadSet {
  /** The approximate heap overhead of a key: a tree node and an array header. */
  private static final int KEY_OVERHEAD_BYTES = 64;

  /** The keys and ranges that a commit has to validate, in key order. The ranges are disjoint. */
  record ReadsToValidate(List<byte[]> keys, List<KeyRange> ranges) {
    static final ReadsToValidate NONE = new ReadsToValidate(List.of(), List.of());

    boolean isEmpty() {
      return keys.isEmpty() && ranges.isEmpty();
    }
  }

  private final long limitBytes;
  private final Set<byte[]> keys = new TreeSet<>(Bytes.ORDER);

  /** Maps start to end; an empty end is unbounded. Adjacent ranges are merged. */
  private final NavigableMap<byte[], byte[]> ranges = new TreeMap<>(Bytes.ORDER);

  private long bytes;

  ReadSet(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  void add(byte[] key) {
    if (!hasOverflowed() && !isInRange(key) && keys.add(key)) {
      charge(sizeOf(key));
    }
  }

  void add(KeyRange range) {
    if (hasOverflowed() || range.isEmpty()) {
      return;
    }
    Map.Entry<byte[], byte[]> before = ranges.floorEntry(range.start());
    byte[] start =
        before != null && reaches(before.getValue(), range.start())
            ? before.getKey()
            : range.start();
    byte[] end = range.end();
    for (Map.Entry<byte[], byte[]> next = ranges.ceilingEntry(start);
        next != null && reaches(end, next.getKey());
        next = ranges.ceilingEntry(start)) {
      if (next.getValue().length == 0 || !reaches(end, next.getValue())) {
        end = next.getValue();
      }
      ranges.remove(next.getKey());
      bytes -= sizeOf(next.getKey()) + sizeOf(next.getValue());
    }
    ranges.put(start, end);
    charge(sizeOf(start) + sizeOf(end));
  }

  /**
   * Returns the reads to validate, without the written keys, which the prewrite checks.
   *
   * @throws RequestException REJECTED if the limit was exceeded
   */
  ReadsToValidate excludingWritten(Set<byte[]> written) {
    if (hasOverflowed()) {
      throw new RequestException(
          Kind.REJECTED,
          "the read set of a serializable transaction exceeds "
              + limitBytes
              + " bytes; read fewer keys, scan them as a range, or raise"
              + " TransactionOptions.withReadSetLimit");
    }
    return new ReadsToValidate(
        keys.stream().filter(key -> !written.contains(key) && !isInRange(key)).toList(),
        ranges.entrySet().stream().map(e -> new KeyRange(e.getKey(), e.getValue())).toList());
  }

  private boolean isInRange(byte[] key) {
    Map.Entry<byte[], byte[]> range = ranges.floorEntry(key);
    return range != null && Bytes.inRange(key, range.getKey(), range.getValue());
  }

  private static boolean reaches(byte[] end, byte[] key) {
    return end.length == 0 || Bytes.compare(end, key) >= 0;
  }

  private static long sizeOf(byte[] key) {
    return KEY_OVERHEAD_BYTES + (long) key.length;
  }

  private void charge(long added) {
    bytes += added;
    if (hasOverflowed()) {
      keys.clear();
      ranges.clear();
    }
  }

  private boolean hasOverflowed() {
    return bytes > limitBytes;
  }
}
