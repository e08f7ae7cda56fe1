package io.rutile.txn.command.action;

import io.rutile.proto.kvrpcpb.KeyError;
import io.rutile.txn.error.KeyErrors;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.error.TxnException;
import io.rutile.txn.mvcc.MvccReader;
import java.util.ArrayList;
import java.util.List;

/**
 * Prewrites the keys of one request in order, and combines their results.
 *
 * <p>Conflicting locks are collected, so that the client can resolve them together. The first
 * failed assertion is reported only if no other error ends the request. If an error could be caused
 * by a retry that arrives after the commit, the transaction's own commit record is looked up first,
 * and the request succeeds if that record exists. Any other error ends the request.
 */
public final class PrewriteBatch {
  /**
   * The result of a request that did not fail.
   *
   * @param locked errors for keys that other transactions have locked. If there are any, a prewrite
   *     writes nothing, and a flush writes the other keys
   * @param minCommitTs the largest min_commit_ts of the locks, or the commit_ts if the transaction
   *     has already committed; 0 for 2PC
   */
  public record Outcome(List<KeyError> locked, long minCommitTs) {}

  private final PrewriteTxn txn;
  private final MvccReader reader;
  private final TxnChanges changes;
  private final PrewriteAction action;
  private final PrewriteLockWriter writer;

  public PrewriteBatch(
      PrewriteTxn txn,
      MvccReader reader,
      TxnChanges changes,
      PrewriteAction action,
      PrewriteLockWriter writer) {
    this.txn = txn;
    this.reader = reader;
    this.changes = changes;
    this.action = action;
    this.writer = writer;
  }

  public Outcome run(List<PrewriteMutation> mutations) {
    List<KeyError> locked = new ArrayList<>();
    TxnException failedAssertion = null;
    long minCommitTs = 0;
    for (PrewriteMutation mutation : mutations) {
      try {
        long timestamp = action.prewrite(mutation);
        minCommitTs = PrewriteLockWriter.unsignedMax(minCommitTs, timestamp);
        if (writer.needsMinCommitTs() && timestamp == 0) {
          long commitTs = committedTs(mutation);
          if (commitTs != 0) {
            return alreadyCommitted(commitTs);
          }
          writer.fallBack();
        }
      } catch (TxnException e) {
        long commitTs = mayBeLateRetry(e.error()) ? committedTs(mutation) : 0;
        if (commitTs != 0) {
          return alreadyCommitted(commitTs);
        }
        switch (e.error()) {
          case TxnError.KeyIsLocked _ -> locked.add(KeyErrors.of(e));
          case TxnError.AssertionFailed _ ->
              failedAssertion = failedAssertion == null ? e : failedAssertion;
          case TxnError _ -> throw e;
        }
      }
    }
    if (failedAssertion != null) {
      throw failedAssertion;
    }
    return new Outcome(locked, writer.needsMinCommitTs() ? minCommitTs : 0);
  }

  /** Whether the error could come from retrying the request after the transaction has committed. */
  private boolean mayBeLateRetry(TxnError error) {
    return switch (error) {
      case TxnError.Conflict conflict ->
          Long.compareUnsigned(conflict.conflictCommitTs(), txn.startTs()) > 0;
      case TxnError.PessimisticLockNotFound _, TxnError.KeyIsLocked _ -> true;
      case TxnError _ -> false;
    };
  }

  private long committedTs(PrewriteMutation mutation) {
    return reader.commitRecord(mutation.encodedKey(), txn.startTs()).committedTs();
  }

  private Outcome alreadyCommitted(long commitTs) {
    changes.clear();
    writer.clear();
    return new Outcome(List.of(), commitTs);
  }
}
