package io.rutile.txn.mvcc;

import io.rutile.txn.record.Write;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/** The result of searching the write CF for one transaction's record on one key. */
public sealed interface CommitRecord {

  /** The transaction's own record, a commit or a rollback. */
  record Single(long commitTs, Write write) implements CommitRecord {}

  /**
   * The transaction was rolled back, and the rollback is flagged on another transaction's commit
   * record, whose commit_ts equals this transaction's start_ts.
   */
  record OverlappedRollback() implements CommitRecord {}

  /**
   * The transaction has no record.
   *
   * @param overlapped another transaction's record whose commit_ts equals this transaction's
   *     start_ts, or null. A rollback would have to be flagged on that record
   */
  record None(@Nullable Overlapped overlapped) implements CommitRecord {
    public static final None WITHOUT_OVERLAP = new None(null);
  }

  /**
   * A record that occupies the rollback record's position.
   *
   * @param gcFence commit_ts of the nearest newer Put or Delete, 0 for none
   */
  record Overlapped(Write write, long gcFence) {}

  /** The commit_ts when the transaction is committed, else 0. */
  default long committedTs() {
    return this instanceof Single single && single.write().type() != WriteType.ROLLBACK
        ? single.commitTs()
        : 0;
  }

  /** Whether the transaction is known to be rolled back. */
  default boolean isRolledBack() {
    return switch (this) {
      case Single single -> single.write().type() == WriteType.ROLLBACK;
      case OverlappedRollback _ -> true;
      case None _ -> false;
    };
  }
}
