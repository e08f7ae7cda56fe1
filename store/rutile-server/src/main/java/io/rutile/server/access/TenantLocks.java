package io.rutile.server.access;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.Clock;
import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.CheckTxnStatusRequest;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.KeyRanges;
import io.rutile.proto.kvrpcpb.PessimisticRollbackRequest;
import io.rutile.proto.kvrpcpb.ResolveLockRequest;
import io.rutile.rpc.access.Caller;
import io.rutile.rpc.access.KeySet;
import java.util.List;

/**
 * Lets a tenant resolve the locks that it meets, and no others.
 *
 * <p>A reader must learn the outcome of a transaction whose lock is in its way, so it may check the
 * status, even at a primary that it cannot read. But a store takes the outcome in ResolveLock on
 * trust, so only a writer's request has an effect. Readers pass the outcome with their next read
 * instead, and the lock stays for its owner, the next writer or GC.
 */
final class TenantLocks {
  private final Clock clock;

  TenantLocks(Clock clock) {
    this.clock = clock;
  }

  /** Without write access, it rolls back only a primary lock that has really expired. */
  CheckTxnStatusRequest confine(Caller tenant, CheckTxnStatusRequest check) {
    TenantKeys writable = TenantKeys.writable(tenant);
    if (writable.contains(check.getPrimaryKey())) {
      return check;
    }
    TenantKeys.related(tenant).require(check.getPrimaryKey());
    if (check.getForceSyncCommit()) {
      // This would roll back an async commit that has already succeeded.
      writable.require(check.getPrimaryKey());
    }
    long now = TimeStamp.compose(clock.wallMillis(), 0);
    return check.toBuilder()
        .setVerifyIsPrimary(true)
        .setCurrentTs(
            Long.compareUnsigned(check.getCurrentTs(), now) < 0 ? check.getCurrentTs() : now)
        .build();
  }

  ResolveLockRequest confine(Caller tenant, ResolveLockRequest resolve) {
    TenantKeys writable = TenantKeys.writable(tenant);
    TenantKeys.related(tenant).require(resolve.getKeysList());
    List<ByteString> keys = resolve.getKeysList().stream().filter(writable::contains).toList();
    // A request without keys covers its whole region, so one that lost them all must cover nothing.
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
    for (KeySet.Range range : keys.ranges()) {
      ranges.addRanges(
          KeyRange.newBuilder()
              .setStartKey(ByteString.copyFrom(range.start()))
              .setEndKey(ByteString.copyFrom(range.end())));
    }
    return ranges.build();
  }
}
