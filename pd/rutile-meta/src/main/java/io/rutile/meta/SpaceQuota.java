package io.rutile.meta;

import io.rutile.base.memory.MemoryBudget.Share;
import io.rutile.meta.MetaStoreException.Kind;
import io.rutile.proto.etcdserverpb.CompactionRequest;
import io.rutile.proto.etcdserverpb.LeaseGrantRequest;
import io.rutile.proto.etcdserverpb.LeaseGrantResponse;
import io.rutile.proto.etcdserverpb.TxnRequest;
import io.rutile.proto.etcdserverpb.TxnResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces the space quota of PD's metadata store: keeps the data that clients write within the
 * heap, while rejecting as few writes as possible. Transactions and lease grants pass through here,
 * but PD's own bookkeeping is never rejected.
 *
 * <p>MVCC history never causes a rejection: when it fills the quota, its older half is compacted
 * early. When live data fills the quota, only writes that add live data or are very large are
 * rejected. Two small reserves keep a full cluster running: one for history, and one for
 * {@linkplain Footprint#essentialBytes essential} data such as leases.
 *
 * <p>An early compaction keeps the revisions that this member's watches still need. Clients' writes
 * wait until those revisions are delivered, which keeps the history bounded; exempt writes do not
 * wait. The waiting writes share one short deadline, after which compaction ignores lagging
 * watches.
 *
 * <p>Thread-safe, but call it only from threads that may block.
 */
public final class SpaceQuota {
  private static final Logger LOG = LoggerFactory.getLogger(SpaceQuota.class);

  /** etcd's clients match on exactly this text. */
  public static final String NO_SPACE = "etcdserver: mvcc: database space exceeded";

  private static final String HINT =
      "delete keys, or raise RUTILE_HEAP (and quota-backend-bytes, if set) on every PD member";

  /**
   * The limit on pending writes. It is a fraction of the request memory, because a write is copied
   * several times on its way through the log.
   */
  private static final long MAX_PENDING_BYTES = Share.REQUESTS.bytes() / 8;

  private static final long DELIVERY_WAIT_MILLIS = 1_000;

  private final RaftMetaStore store;
  private final long dataLimit;
  private final long heapLimit;
  private final long reserveBytes;

  /** Held from a check to its proposal, so that each check counts the writes admitted before it. */
  private final ReentrantLock lock = new ReentrantLock();

  /** The latest wait for watch delivery; completes with false at its deadline. */
  private CompletableFuture<Boolean> delivery = CompletableFuture.completedFuture(true);

  private long warnedAtCompaction = -1;

  /**
   * @param quotaBytes the limit on the total length of the live keys and values; 0 to use {@code
   *     heapLimit}
   * @param heapLimit the limit on their heap usage, including history
   */
  public SpaceQuota(RaftMetaStore store, long quotaBytes, long heapLimit) {
    this.store = store;
    this.dataLimit = quotaBytes == 0 ? heapLimit : Math.min(quotaBytes, heapLimit);
    this.heapLimit = heapLimit;
    this.reserveBytes = heapLimit / 32;
  }

  public long limitBytes() {
    return dataLimit;
  }

  /** Returns the heap that the stored data takes, with its history and parsed copies. */
  long heapBytes() {
    Footprint stored = store.footprint();
    return stored.totalBytes() + stored.parsedBytes();
  }

  /**
   * Returns the quota usage, scaled so that it reaches {@link #limitBytes} when the live data
   * reaches either limit.
   */
  public long usedBytes() {
    Footprint stored = store.footprint();
    double heapShare = 1.0 * stored.retainedBytes() / heapLimit;
    return Math.max(stored.dataBytes(), (long) (heapShare * dataLimit));
  }

  /**
   * Makes room for a client's write and proposes it.
   *
   * @param term see {@link MetaStore#txn(TxnRequest, long)}; 0 for any
   * @throws MetaStoreException when there is no room
   */
  public CompletionStage<TxnResponse> txn(TxnRequest request, long term) {
    return admit(() -> store.growth(request), () -> store.txn(request, term));
  }

  /**
   * @throws MetaStoreException when there is no room for another lease
   */
  public CompletionStage<LeaseGrantResponse> grantLease(LeaseGrantRequest request) {
    return admit(() -> Footprint.LEASE, () -> store.grantLease(request));
  }

  /** Proposes a write that is exempt from the quota, without queuing behind clients' writes. */
  CompletionStage<TxnResponse> exemptTxn(TxnRequest request, long term) {
    if (hasTooMuchHistory() && lock.tryLock()) {
      try {
        trimHistory(store::watchSafeRevision);
      } finally {
        lock.unlock();
      }
    }
    return store.txn(request, term);
  }

  private <T> T admit(Supplier<Footprint> growth, Supplier<T> propose) {
    lock.lock();
    try {
      if (hasTooMuchHistory()) {
        trimHistory(awaitDelivery() ? store::watchSafeRevision : store::revision);
      }
      Footprint pending = store.pending();
      if (pending.totalBytes() > MAX_PENDING_BYTES) {
        throw new MetaStoreException(Kind.TOO_MANY_REQUESTS, "etcdserver: too many requests");
      }
      Footprint write = growth.get();
      if (!fits(write, store.footprint().plus(pending).plus(write))) {
        throw noSpaceError();
      }
      return propose.get();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Waits for the watches to receive their events, releasing the lock meanwhile. Returns false if
   * delivery missed the deadline.
   */
  private boolean awaitDelivery() {
    if (delivery.isDone()) {
      delivery =
          store
              .deliveredRevision()
              .thenApply(_ -> true)
              .toCompletableFuture()
              .completeOnTimeout(false, DELIVERY_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    }
    CompletableFuture<Boolean> shared = delivery;
    lock.unlock();
    try {
      return MetaKv.await(shared);
    } finally {
      lock.lock();
    }
  }

  /**
   * Creates the error for a full quota. Also logs how to fix it, once per compaction, because etcd
   * clients do not receive that hint.
   */
  private MetaStoreException noSpaceError() {
    if (warnedAtCompaction != store.compactRevision()) {
      warnedAtCompaction = store.compactRevision();
      LOG.atWarn()
          .addKeyValue("used_bytes", usedBytes())
          .addKeyValue("quota_bytes", dataLimit)
          .log("rejected a write because PD's space quota is full; {}", HINT);
    }
    return new MetaStoreException(Kind.NO_SPACE, NO_SPACE + "; " + HINT);
  }

  private boolean fits(Footprint write, Footprint after) {
    // A small request can rewrite large values, and the old ones stay until it has been applied.
    if (write.totalBytes() > MAX_PENDING_BYTES
        && after.retainedBytes() - write.liveBytes() + write.totalBytes() > heapLimit) {
      return false;
    }
    return write.liveBytes() == 0
        || (after.retainedBytes() <= heapLimit && after.dataBytes() <= dataLimit)
        || (write.liveBytes() == write.essentialBytes() && after.essentialBytes() <= reserveBytes);
  }

  private boolean hasTooMuchHistory() {
    Footprint stored = store.footprint();
    return stored.historyBytes() > Math.max(heapLimit - stored.retainedBytes(), reserveBytes);
  }

  private void trimHistory(LongSupplier maxRevision) {
    while (hasTooMuchHistory() && store.compactRevision() < maxRevision.getAsLong()) {
      long midpoint = Math.ceilDiv(store.compactRevision() + store.revision(), 2);
      compact(Math.min(midpoint, maxRevision.getAsLong()));
    }
  }

  private void compact(long revision) {
    try {
      MetaKv.await(store.compact(CompactionRequest.newBuilder().setRevision(revision).build()));
      LOG.atInfo().addKeyValue("revision", revision).log("compacted history early to free memory");
    } catch (MetaStoreException e) {
      if (e.kind()
          != Kind.COMPACTED) { // COMPACTED only means that another compaction got there first.
        throw e;
      }
    }
  }
}
