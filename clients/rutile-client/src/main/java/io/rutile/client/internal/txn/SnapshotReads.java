package io.rutile.client.internal.txn;

import io.rutile.base.bytes.Bytes;
import io.rutile.client.internal.route.ScanSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The keys and ranges that a transaction has read from its snapshot. A transaction that exceeds the
 * tracking limits is treated as having read every key, which can only add conflicts. Guarded by its
 * transaction.
 */
final class SnapshotReads {
  private static final int MAX_KEYS = 16_384;
  private static final int MAX_SCANS = 256;

  private final Set<byte[]> keys = new TreeSet<>(Bytes.ORDER);
  private final List<ScanSpec> scans = new ArrayList<>();

  void add(byte[] key) {
    if (!isFull()) {
      keys.add(key);
    }
  }

  void add(ScanSpec scan) {
    if (!isFull()) {
      scans.add(scan);
    }
  }

  boolean isEmpty() {
    return keys.isEmpty() && scans.isEmpty();
  }

  boolean contains(byte[] key) {
    return isFull()
        || keys.contains(key)
        || scans.stream().anyMatch(scan -> Bytes.inRange(key, scan.start(), scan.end()));
  }

  private boolean isFull() {
    return keys.size() == MAX_KEYS || scans.size() == MAX_SCANS;
  }
}
