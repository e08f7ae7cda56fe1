package io.rutile.server.access;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.CheckSecondaryLocksRequest;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.KeyRanges;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.rpc.access.Caller;
import io.rutile.rpc.access.KeySet;
import java.util.List;

/**
 * Lets a tenant resolve the locks that it encounters, and no others.
 *
 * <p>A reader must learn the outcome of a transaction whose lock blocks it, so it may check the
 * transaction's status, even at a primary key that it cannot read. But a store trusts the outcome
 * given in a ResolveLock request, so that request takes effect only for a tenant with write access.
 * Readers instead pass the outcome with their next read, and the lock is left to its owner, the
 * next writer or GC.
 */
final class TenantLocks {
  /** The shortest TTL that clients give a lock by default. */
  private static final long DEFAULT_TTL_MILLIS = 3_000;

  private static final long ESTIMATE_ERROR_MILLIS = 500;

  private final Transactions transactions;

  TenantLocks(Transactions transactions) {
    this.transactions = transactions;
  }

  /**
   * Restricts a status check, so that a tenant without write access can roll back a transaction
   * only if it has really expired.
   */
  CheckTxnStatusRequest confine(Caller tenant, CheckTxnStatusRequest check) {
    if (TenantKeys.writable(tenant).contains(check.getPrimaryKey())) {
      return check;
    }
    TenantKeys.related(tenant).require(check.getPrimaryKey());
    if (check.getForceSyncCommit()) {
      // A false claim that an async commit fell back to 2PC could roll back a committed
      // transaction. So the store checks the secondaries itself, and the reader finds the outcome
      // when it retries.
      transactions.resolve(check.getPrimaryKey(), check.getLockTs());
    }
    long now = TimeStamp.compose(transactions.tsoMillis(), 0);
    return check.toBuilder()
        .setVerifyIsPrimary(true)
        .setForceSyncCommit(false)
        .setRollbackIfNotExist(
            check.getRollbackIfNotExist() && isOlderThanDefaultTtl(check.getLockTs()))
        .setCallerStartTs(isInFuture(check.getCallerStartTs()) ? 0 : check.getCallerStartTs())
        .setCurrentTs(
            Long.compareUnsigned(check.getCurrentTs(), now) < 0 ? check.getCurrentTs() : now)
        .build();
  }

  /**
   * Checks a CheckSecondaryLocks request, which rolls back a transaction that has not yet locked
   * one of the keys. Clients send it only after the transaction's TTL has expired.
   */
  CheckSecondaryLocksRequest confine(Caller tenant, CheckSecondaryLocksRequest check) {
    TenantKeys.related(tenant).require(check.getKeysList());
    if (!isOlderThanDefaultTtl(check.getStartVersion())) {
      new TenantKeys(tenant, tenant.privileges().readable(), "abort a running transaction on")
          .require(check.getKeysList());
    }
    return check;
  }

  /**
   * Whether the reader's timestamp is in the future. Such a reader must wait for the lock, because
   * pushing min_commit_ts would stall the writer until that time.
   */
  private boolean isInFuture(long callerStartTs) {
    return !TimeStamp.isMax(callerStartTs)
        && TimeStamp.physicalMillis(callerStartTs) > transactions.tsoMillis() + DEFAULT_TTL_MILLIS;
  }

  /**
   * Whether the transaction is older than the default TTL. Allows for the TSO estimate lagging
   * slightly behind a timestamp that a client has just received.
   */
  private boolean isOlderThanDefaultTtl(long startTs) {
    long ageMillis = transactions.tsoMillis() - TimeStamp.physicalMillis(startTs);
    return ageMillis >= DEFAULT_TTL_MILLIS - ESTIMATE_ERROR_MILLIS;
  }

  ResolveLockRequest confine(Caller tenant, ResolveLockRequest resolve) {
    TenantKeys writable = TenantKeys.writable(tenant);
    TenantKeys.related(tenant).require(resolve.getKeysList());
    List<ByteString> keys = resolve.getKeysList().stream().filter(writable::contains).toList();
    // A request without keys covers its whole region. If all of its keys were filtered out, it must
    // cover nothing instead.
    KeySet scope = resolve.getKeysCount() == 0 ? writable.allowed() : KeySet.NONE;
    return resolve.toBuilder().clearKeys().addAllKeys(keys).setScope(ranges(scope)).build();
  }

  PessimisticRollbackRequest confine(Caller tenant, PessimisticRollbackRequest rollback) {
    TenantKeys writable = TenantKeys.writable(tenant);
    writable.require(rollback.getKeysList());
    return rollback.toBuilder().setScope(ranges(writable.allowed())).build();
  }

  private static KeyRanges ranges(KeySet keys) {
    KeyRanges.Builder ranges = KeyRanges.newBuilder();
    for (KeyRange range : keys.ranges()) {
      ranges.addRanges(
          io.rutile.proto.kvrpcpb.KeyRange.newBuilder()
              .setStartKey(ByteString.copyFrom(range.start()))
              .setEndKey(ByteString.copyFrom(range.end())));
    }
    return ranges.build();
  }
}
