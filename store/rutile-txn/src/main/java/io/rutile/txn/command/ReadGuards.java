package io.rutile.txn.command;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.region.ReadGuard;
import io.rutile.txn.mvcc.LockCheck;
import io.rutile.txn.mvcc.ReadSpec;
import java.util.List;
import java.util.function.Supplier;

/**
 * Chooses the {@link ReadGuard} for a transactional read from its context. Only reads that check
 * locks send their ranges to the leader.
 */
public final class ReadGuards {
  private ReadGuards() {}

  public static ReadGuard of(Context context, ReadSpec spec, Supplier<List<KeyRange>> ranges) {
    if (context.getStaleRead()) {
      return new ReadGuard.Stale(spec.readTs());
    }
    if (context.getReplicaRead()) {
      boolean shouldCheckLocks = LockCheck.appliesToMemoryLocks(spec.isolation());
      return new ReadGuard.Replica(spec.readTs(), shouldCheckLocks ? ranges.get() : List.of());
    }
    return ReadGuard.LEADER;
  }
}
