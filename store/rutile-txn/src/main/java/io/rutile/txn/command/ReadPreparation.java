package io.rutile.txn.command;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.txn.command.action.Requests;
import io.rutile.txn.concurrency.ConcurrencyManager;
import io.rutile.txn.mvcc.LockCheck;
import io.rutile.txn.mvcc.ReadSpec;

/**
 * Raises max_ts and checks memory locks before a read takes its snapshot. Stale reads skip this,
 * since they read below every lock that can still commit.
 */
public final class ReadPreparation {
  private ReadPreparation() {}

  static void prepareKey(
      ConcurrencyManager concurrency, Context context, ReadSpec spec, byte[] encodedKey) {
    if (raiseMaxTs(concurrency, context, spec)) {
      concurrency.checkKey(encodedKey, lockChecker(spec));
    }
  }

  static void prepareKeys(
      ConcurrencyManager concurrency,
      Context context,
      ReadSpec spec,
      Iterable<byte[]> encodedKeys) {
    if (raiseMaxTs(concurrency, context, spec)) {
      ConcurrencyManager.LockVisitor visitor = lockChecker(spec);
      for (byte[] encodedKey : encodedKeys) {
        concurrency.checkKey(encodedKey, visitor);
      }
    }
  }

  static void prepareRange(
      ConcurrencyManager concurrency,
      Context context,
      ReadSpec spec,
      byte[] encodedStart,
      byte[] encodedEnd) {
    if (raiseMaxTs(concurrency, context, spec)) {
      concurrency.checkRange(encodedStart, encodedEnd, lockChecker(spec));
    }
  }

  /**
   * Prepares a read of several ranges.
   *
   * @throws io.rutile.txn.error.TxnException if a memory lock blocks it
   */
  public static void prepareRanges(
      ConcurrencyManager concurrency,
      Context context,
      ReadSpec spec,
      Iterable<KeyRange> encodedRanges) {
    if (raiseMaxTs(concurrency, context, spec)) {
      ConcurrencyManager.LockVisitor visitor = lockChecker(spec);
      for (KeyRange range : encodedRanges) {
        concurrency.checkRange(range.start(), range.end(), visitor);
      }
    }
  }

  /**
   * Returns a visitor that throws if a lock blocks the read. A read never takes its value from a
   * memory lock, even if the transaction is known to be committed, since the value may not be in
   * the snapshot yet.
   */
  private static ConcurrencyManager.LockVisitor lockChecker(ReadSpec spec) {
    ReadSpec strict = spec.withoutReadThrough();
    return (encodedKey, lock) -> LockCheck.check(encodedKey, lock, strict);
  }

  private static boolean raiseMaxTs(
      ConcurrencyManager concurrency, Context context, ReadSpec spec) {
    if (context.getStaleRead()) {
      if (spec.readTs() == 0) {
        throw Requests.badRequest("a stale read needs a timestamp");
      }
      return false;
    }
    concurrency.updateMaxTs(spec.readTs(), false);
    return LockCheck.appliesToMemoryLocks(spec.isolation());
  }
}
