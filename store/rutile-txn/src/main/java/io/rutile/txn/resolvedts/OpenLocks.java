package io.rutile.txn.resolvedts;

import io.rutile.base.bytes.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Which keys are locked by whom, with the oldest owner at hand. Not safe for several threads. */
final class OpenLocks {
  /** Rough memory of an entry of {@link #keysOfOwner}. */
  private static final long OWNER_BYTES = 64;

  private final KeyTimestamps owners = new KeyTimestamps();
  private final TreeMap<Long, Integer> keysOfOwner =
      new TreeMap<>((Comparator<Long>) Long::compareUnsigned);

  void put(byte[] encodedKey, long startTs) {
    owners.put(encodedKey, startTs).ifPresent(this::forget);
    keysOfOwner.merge(startTs, 1, Integer::sum);
  }

  void remove(byte[] encodedKey) {
    owners.remove(encodedKey).ifPresent(this::forget);
  }

  /** Removes [start, end); an empty end means no bound. */
  void removeRange(byte[] start, byte[] end) {
    List<byte[]> keys = new ArrayList<>();
    owners.forEach((key, _) -> {
      if (Bytes.inRange(key, start, end)) {
        keys.add(key);
      }
    });
    keys.forEach(this::remove);
  }

  private void forget(long startTs) {
    keysOfOwner.computeIfPresent(startTs, (ts, count) -> count == 1 ? null : count - 1);
  }

  /** The least start_ts of all locks. */
  OptionalLong oldest() {
    return keysOfOwner.isEmpty() ? OptionalLong.empty() : OptionalLong.of(keysOfOwner.firstKey());
  }

  /** A copy of the locks: the start_ts by encoded key. */
  List<Map.Entry<byte[], Long>> list() {
    List<Map.Entry<byte[], Long>> locks = new ArrayList<>(owners.size());
    owners.forEach((key, startTs) -> locks.add(Map.entry(key, startTs)));
    return locks;
  }

  /** The start_ts of every owner, the least first. */
  Iterable<Long> owners() {
    return keysOfOwner.keySet();
  }

  int size() {
    return owners.size();
  }

  /** Approximate memory. */
  long bytes() {
    return owners.bytes() + OWNER_BYTES * keysOfOwner.size();
  }
}
