package io.rutile.txn.command;

import com.google.protobuf.Message;
import io.rutile.proto.kvrpcpb.LockInfo;
import io.rutile.region.Modify;
import io.rutile.region.OldValue;
import io.rutile.region.WriteBatchData;
import io.rutile.txn.command.action.AcquiredLock;
import io.rutile.txn.command.action.ReleasedLock;
import io.rutile.txn.command.action.TxnChanges;
import io.rutile.txn.concurrency.ConcurrencyManager;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of processing a command. The scheduler applies {@code modifies} atomically, closes
 * {@code guards} (also after a region error), and wakes the waiters for {@code released}. It then
 * responds with {@code response}, or runs {@code next} and responds with its result.
 *
 * @param response the response once the write is applied; the default message if {@code next} or
 *     {@code lockWait} is set
 * @param modifies the changes in order; empty if there is nothing to write
 * @param oldValues the old values of prewritten keys
 * @param flags properties of the Raft entry
 * @param released locks that this write releases
 * @param acquired locks that this write acquires or refreshes
 * @param guards memory lock handles to release after the write
 * @param statuses transactions whose outcome this write decides
 * @param lockWait the lock that the request must wait for; if set, nothing is written
 * @param next the command that continues the work
 * @param amendable whether the write only acquires pessimistic locks that are safe to lose, because
 *     the transaction's prewrite can amend a missing lock
 */
public record WriteResult<R extends Message>(
    R response,
    List<Modify> modifies,
    List<OldValue> oldValues,
    WriteBatchData.Flags flags,
    List<ReleasedLock> released,
    List<AcquiredLock> acquired,
    List<ConcurrencyManager.Guard> guards,
    List<TxnOutcome> statuses,
    @Nullable LockWait lockWait,
    @Nullable Command<R> next,
    boolean amendable) {

  /**
   * The outcome of a transaction.
   *
   * @param commitTs the commit_ts, or 0 if the transaction was rolled back
   */
  public record TxnOutcome(long startTs, long commitTs) {}

  /**
   * A lock to wait for.
   *
   * @param encodedKey the contended key
   * @param lock the lock to report to the client if the wait times out
   * @param mayWait false if the request must fail immediately, regardless of its timeout
   */
  public record LockWait(byte[] encodedKey, LockInfo lock, boolean mayWait) {}

  public static <R extends Message> Builder<R> builder() {
    return new Builder<>();
  }

  /** A result that changes nothing. */
  public static <R extends Message> WriteResult<R> of(R response) {
    return WriteResult.<R>builder().build(response);
  }

  /** Collects a result. Owned by one command while it is processed. */
  public static final class Builder<R extends Message> {
    private List<Modify> modifies = List.of();
    private List<OldValue> oldValues = List.of();
    private WriteBatchData.Flags flags = WriteBatchData.Flags.NONE;
    private List<ReleasedLock> released = List.of();
    private List<AcquiredLock> acquired = List.of();
    private List<ConcurrencyManager.Guard> guards = List.of();
    private final List<TxnOutcome> statuses = new ArrayList<>();
    private @Nullable LockWait lockWait;
    private @Nullable Command<R> next;
    private boolean amendable;

    private Builder() {}

    /** Sets changes that acquire and release no locks. */
    public Builder<R> modifies(List<Modify> changes) {
      modifies = changes;
      return this;
    }

    /** Adopts the changes, with their acquired and released locks and their guards. */
    public Builder<R> changes(TxnChanges changes) {
      modifies = changes.modifies();
      oldValues = changes.oldValues();
      released = changes.released();
      acquired = changes.acquired();
      guards = changes.guards();
      return this;
    }

    public Builder<R> flags(WriteBatchData.Flags entryFlags) {
      flags = entryFlags;
      return this;
    }

    public Builder<R> status(long startTs, long commitTs) {
      statuses.add(new TxnOutcome(startTs, commitTs));
      return this;
    }

    public Builder<R> lockWait(LockWait lock) {
      lockWait = lock;
      return this;
    }

    public Builder<R> next(Command<R> command) {
      next = command;
      return this;
    }

    public Builder<R> amendable(boolean canBeLost) {
      amendable = canBeLost;
      return this;
    }

    public WriteResult<R> build(R response) {
      return new WriteResult<>(
          response, modifies, oldValues, flags, released, acquired, guards, statuses, lockWait,
          next, amendable);
    }
  }
}
