package io.rutile.txn.mvcc;

import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.IsolationLevel;
import java.util.List;

/**
 * The parameters of a transactional read.
 *
 * @param readTs the read timestamp; {@code TimeStamp.MAX} reads the newest version
 * @param isolation the isolation level, which determines how locks are treated
 * @param resolvedLocks the start_ts of transactions whose locks the read may ignore
 * @param committedLocks the start_ts of transactions that are known to be committed at or below
 *     {@code readTs}, whose values are read from their locks
 * @param replicaRead whether this is a replica read, which may not skip the primary's lock
 * @param fillCache whether blocks that are read enter the block cache
 * @param needCommitTs whether each value's commit_ts is needed, in which case a value cannot be
 *     read from a lock
 */
public record ReadSpec(
    long readTs,
    IsolationLevel isolation,
    List<Long> resolvedLocks,
    List<Long> committedLocks,
    boolean replicaRead,
    boolean fillCache,
    boolean needCommitTs) {

  public static ReadSpec of(long readTs, Context context, boolean needCommitTs) {
    return new ReadSpec(
        readTs,
        context.getIsolationLevel(),
        context.getResolvedLocksList(),
        context.getCommittedLocksList(),
        context.getReplicaRead(),
        !context.getNotFillCache(),
        needCommitTs);
  }

  /** Snapshot isolation at a timestamp with no lock to skip. */
  public static ReadSpec at(long readTs) {
    return new ReadSpec(readTs, IsolationLevel.SI, List.of(), List.of(), false, true, false);
  }

  /** A copy that ignores locks, for sampling. */
  public ReadSpec withoutLockCheck() {
    return new ReadSpec(
        readTs,
        IsolationLevel.RC,
        resolvedLocks,
        committedLocks,
        replicaRead,
        fillCache,
        needCommitTs);
  }

  /**
   * Returns a copy that never reads a value from a lock, even if its transaction is known to be
   * committed.
   */
  public ReadSpec withoutReadThrough() {
    return committedLocks.isEmpty()
        ? this
        : new ReadSpec(
            readTs, isolation, resolvedLocks, List.of(), replicaRead, fillCache, needCommitTs);
  }

  public boolean shouldCheckLocks() {
    return isolation != IsolationLevel.RC;
  }

  /** Whether a version above the timestamp fails the read. */
  public boolean failsOnNewerVersion() {
    return isolation == IsolationLevel.RCCheckTS;
  }
}
