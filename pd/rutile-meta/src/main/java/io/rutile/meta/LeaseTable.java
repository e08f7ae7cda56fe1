package io.rutile.meta;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * The etcd leases and the keys attached to them. Grants, revocations and attachments are
 * replicated. Expiry deadlines are local to each member, and only the leader acts on them. A new
 * leader renews every lease ({@link #renewAll}), so that no lease expires early.
 *
 * <p>Owned by: the store's thread. Reads through {@link LeaseView} are safe from any thread.
 */
final class LeaseTable implements LeaseView {
  /**
   * The maximum number of leases to expire at a time. A new leader renews all leases together, so
   * any number can expire at once.
   */
  static final int MAX_EXPIRY_BATCH = 2_000;

  private static final class Lease {
    private final long ttlSeconds;
    private final ConcurrentSkipListSet<ByteString> keys =
        new ConcurrentSkipListSet<>(KeyRanges.ORDER);
    private volatile long deadlineNanos;

    private Lease(long ttlSeconds) {
      this.ttlSeconds = ttlSeconds;
    }
  }

  private final ConcurrentSkipListMap<Long, Lease> leases = new ConcurrentSkipListMap<>();
  private final Map<ByteString, Long> leaseByKey = new ConcurrentHashMap<>();
  private final Clock clock;

  LeaseTable(Clock clock) {
    this.clock = clock;
  }

  /** Thread-safe. */
  int count() {
    return leases.size();
  }

  void grant(long id, long ttlSeconds) {
    Lease lease = new Lease(ttlSeconds);
    lease.deadlineNanos = deadline(ttlSeconds);
    leases.put(id, lease);
  }

  private long deadline(long ttlSeconds) {
    return clock.monotonicNanos() + ttlSeconds * 1_000_000_000L;
  }

  void remove(long id) {
    Lease lease = leases.remove(id);
    if (lease != null) {
      for (ByteString key : lease.keys) {
        leaseByKey.remove(key, id);
      }
    }
  }

  void attach(ByteString key, long leaseId) {
    detach(key);
    Lease lease = leases.get(leaseId);
    if (lease != null) {
      lease.keys.add(key);
      leaseByKey.put(key, leaseId);
    }
  }

  void detach(ByteString key) {
    Long old = leaseByKey.remove(key);
    Lease lease = old == null ? null : leases.get(old);
    if (lease != null) {
      lease.keys.remove(key);
    }
  }

  /** Returns the lease's TTL in seconds, or 0 if it no longer exists. */
  long renew(long id) {
    Lease lease = leases.get(id);
    if (lease == null) {
      return 0;
    }
    lease.deadlineNanos = deadline(lease.ttlSeconds);
    return lease.ttlSeconds;
  }

  void renewAll() {
    for (Lease lease : leases.values()) {
      lease.deadlineNanos = deadline(lease.ttlSeconds);
    }
  }

  /** Returns up to {@link #MAX_EXPIRY_BATCH} expired leases. */
  List<Long> expired() {
    long now = clock.monotonicNanos();
    List<Long> expiredIds = new ArrayList<>();
    for (Map.Entry<Long, Lease> entry : leases.entrySet()) {
      if (entry.getValue().deadlineNanos - now < 0) {
        expiredIds.add(entry.getKey());
        if (expiredIds.size() == MAX_EXPIRY_BATCH) {
          break;
        }
      }
    }
    return expiredIds;
  }

  void clear() {
    leases.clear();
    leaseByKey.clear();
  }

  @Override
  public List<Long> ids() {
    return List.copyOf(leases.keySet());
  }

  boolean exists(long leaseId) {
    return leases.containsKey(leaseId);
  }

  @Override
  public long grantedTtlSeconds(long leaseId) {
    Lease lease = leases.get(leaseId);
    return lease == null ? 0 : lease.ttlSeconds;
  }

  @Override
  public long remainingSeconds(long leaseId) {
    Lease lease = leases.get(leaseId);
    return lease == null
        ? -1
        : Math.max(0, (lease.deadlineNanos - clock.monotonicNanos()) / 1_000_000_000L);
  }

  @Override
  public List<ByteString> keys(long leaseId) {
    @Nullable Lease lease = leases.get(leaseId);
    return lease == null ? List.of() : List.copyOf(lease.keys);
  }
}
