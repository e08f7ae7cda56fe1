package io.rutile.client.internal.txn;

import io.rutile.proto.kvrpcpb.Context;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The transactions whose locks need not block reads at one timestamp. Read requests list them as
 * resolved or committed locks, so a read can proceed even if a lock cannot be removed because its
 * owner is alive, a follower lags, or the client is read-only. Thread-safe.
 */
final class LockBypass {
  /** Bounds the size of requests. An evicted transaction is looked up again when needed. */
  private static final int MAX_TRANSACTIONS = 4096;

  private final long readTs;

  /** Whether the read sees each transaction's writes, keyed by start ts, in insertion order. */
  private final Map<Long, Boolean> visibleByStartTs = new LinkedHashMap<>();

  LockBypass(long readTs) {
    this.readTs = readTs;
  }

  long readTs() {
    return readTs;
  }

  /** Records that a transaction has ended. {@code commitTs} is 0 for a rollback. */
  void onEnded(long startTs, long commitTs) {
    add(startTs, commitTs != 0 && Long.compareUnsigned(commitTs, readTs) <= 0);
  }

  /** Records that a transaction is alive, but can only commit after the read's timestamp. */
  void onPushed(long startTs) {
    add(startTs, false);
  }

  private synchronized void add(long startTs, boolean isVisible) {
    visibleByStartTs.put(startTs, isVisible);
    if (visibleByStartTs.size() > MAX_TRANSACTIONS) {
      visibleByStartTs.remove(visibleByStartTs.keySet().iterator().next());
    }
  }

  synchronized boolean contains(long startTs) {
    return visibleByStartTs.containsKey(startTs);
  }

  /** Returns the start timestamps of the transactions whose locks the read can ignore. */
  synchronized List<Long> ignorableTxns() {
    return visibleByStartTs.entrySet().stream()
        .filter(e -> !e.getValue())
        .map(Map.Entry::getKey)
        .toList();
  }

  synchronized Context addTo(Context context) {
    if (visibleByStartTs.isEmpty()) {
      return context;
    }
    Context.Builder builder = context.toBuilder();
    visibleByStartTs.forEach((startTs, isVisible) -> {
      if (isVisible) {
        builder.addCommittedLocks(startTs);
      } else {
        builder.addResolvedLocks(startTs);
      }
    });
    return builder.build();
  }
}
