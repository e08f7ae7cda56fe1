package io.rutile.txn.resolvedts;

import io.rutile.base.bytes.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * The locks of a region, by key and by owner (the start_ts of the lock's transaction). Not
 * thread-safe.
 *
 * <p>To save memory, a transaction with too many keys is <i>summarized</i>: of the locks that it
 * acquires from then on, only the latest is tracked. That lock is its <i>sentinel</i>, and while it
 * is held, the transaction is known to be open. A summarized transaction is never removed from the
 * owners, because after its sentinel is released, only a new scan of the lock CF can tell whether
 * other locks remain.
 */
final class OpenLocks {
  /** The approximate size of an entry of {@link #keyCountByOwner}. */
  private static final long OWNER_BYTES = 64;

  private final KeyTimestamps owners = new KeyTimestamps();
  private final TreeMap<Long, Integer> keyCountByOwner =
      new TreeMap<>((Comparator<Long>) Long::compareUnsigned);

  /** The sentinel key of each summarized transaction. */
  private final Map<Long, byte[]> sentinelByOwner = new HashMap<>();

  /** The sentinel keys that are still locked, with their start_ts. */
  private final TreeMap<byte[], Long> sentinels = new TreeMap<>(Bytes.ORDER);

  private long summaryBytes;

  /** Adds a lock. A transaction with more than {@code maxKeys} keys is summarized. */
  void put(byte[] encodedKey, long startTs, int maxKeys) {
    Long owner = startTs;
    byte[] previous = sentinelByOwner.get(owner);
    if (previous == null && keyCountByOwner.merge(owner, 1, Integer::sum) <= maxKeys) {
      sentinels.remove(encodedKey);
      owners.put(encodedKey, startTs).ifPresent(this::decrementCount);
      return;
    }
    // The transaction's first sentinel was counted above and is never subtracted, so the
    // transaction stays among the owners.
    remove(encodedKey);
    if (previous != null) {
      sentinels.remove(previous, owner);
    }
    summaryBytes += encodedKey.length + (previous == null ? 2 * OWNER_BYTES : -previous.length);
    sentinelByOwner.put(owner, encodedKey);
    sentinels.put(encodedKey, owner);
  }

  void remove(byte[] encodedKey) {
    sentinels.remove(encodedKey);
    owners.remove(encodedKey).ifPresent(this::decrementCount);
  }

  /** Whether {@link #list} includes every lock, which is so unless a transaction is summarized. */
  boolean isComplete() {
    return sentinelByOwner.isEmpty();
  }

  /** Whether any summarized transaction's sentinel was released, so it may have no locks left. */
  boolean anyMayHaveEnded() {
    return sentinels.size() < sentinelByOwner.size();
  }

  boolean oldestMayHaveEnded() {
    if (!anyMayHaveEnded()) {
      return false;
    }
    Long oldest = keyCountByOwner.firstKey();
    return sentinelByOwner.containsKey(oldest) && !sentinels.containsValue(oldest);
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
    sentinels.keySet().removeIf(key -> Bytes.inRange(key, start, end));
  }

  private void decrementCount(long startTs) {
    keyCountByOwner.computeIfPresent(startTs, (ts, count) -> count == 1 ? null : count - 1);
  }

  /** The minimum start_ts of all locks. */
  OptionalLong oldest() {
    return keyCountByOwner.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(keyCountByOwner.firstKey());
  }

  /** A copy of the locks: the start_ts by encoded key. */
  List<Map.Entry<byte[], Long>> list() {
    List<Map.Entry<byte[], Long>> locks = new ArrayList<>(owners.size());
    owners.forEach((key, startTs) -> locks.add(Map.entry(key, startTs)));
    return locks;
  }

  /** The start_ts of every owner, ascending. */
  Iterable<Long> owners() {
    return keyCountByOwner.keySet();
  }

  int size() {
    return owners.size();
  }

  /** The approximate memory usage. */
  long bytes() {
    return owners.bytes() + OWNER_BYTES * keyCountByOwner.size() + summaryBytes;
  }
}
