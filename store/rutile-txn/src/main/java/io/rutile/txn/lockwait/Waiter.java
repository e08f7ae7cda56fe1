package io.rutile.txn.lockwait;

import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.clock.Timers;
import io.rutile.proto.deadlock.WaitForEntry;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.proto.kvrpcpb.Op;
import io.rutile.txn.deadlock.KeyHash;
import io.rutile.txn.error.LockInfos;
import java.util.ArrayList;
import java.util.List;

/** One waiting request. Its mutable fields are guarded by the monitor of {@link LockManager}. */
final class Waiter {
  final WaitRequest request;
  final long sequence;
  final long startNanos;
  final long lockBytes;
  LockInfo lock;
  long lockUpdatedNanos;
  boolean lockUpdated;
  boolean done;

  /** The edges currently reported to the detector; none for a request that cannot deadlock. */
  List<WaitForEntry> reported = List.of();

  Timers.Timeout timeout = () -> false;

  Waiter(WaitRequest request, LockInfo lock, long sequence, long nowNanos) {
    this.request = request;
    this.lock = lock;
    this.lockBytes = LockInfos.heapBytes(lock);
    this.sequence = sequence;
    this.startNanos = nowNanos;
    this.lockUpdatedNanos = nowNanos;
  }

  /** The wait-for edges: one to the lock's owner, or one to each holder of a shared lock. */
  List<WaitForEntry> edges() {
    List<WaitForEntry> edges = new ArrayList<>(1);
    if (lock.getLockType() == Op.SharedLock && lock.getSharedLockInfosCount() > 0) {
      for (LockInfo holder : lock.getSharedLockInfosList()) {
        edges.add(edge(holder.getLockVersion()));
      }
    } else {
      edges.add(edge(lock.getLockVersion()));
    }
    return edges;
  }

  private WaitForEntry edge(long holder) {
    return WaitForEntry.newBuilder()
        .setTxn(request.startTs())
        .setWaitForTxn(holder)
        .setKeyHash(KeyHash.of(request.rawKey()))
        .setKey(UnsafeByteOperations.unsafeWrap(request.rawKey()))
        .setResourceGroupTag(request.tag())
        .build();
  }
}
