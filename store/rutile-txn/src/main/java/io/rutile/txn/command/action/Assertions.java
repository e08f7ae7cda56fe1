package io.rutile.txn.command.action;

import io.rutile.base.codec.TimeStamp;
import io.rutile.proto.kvrpcpb.Assertion;
import io.rutile.proto.kvrpcpb.AssertionLevel;
import io.rutile.txn.error.TxnError;
import io.rutile.txn.mvcc.MvccReader;
import io.rutile.txn.mvcc.VersionedWrite;
import io.rutile.txn.record.WriteType;
import org.jspecify.annotations.Nullable;

/**
 * Checks a client's assertions about whether a key exists, which it uses to detect its own bugs.
 * Level Fast checks only what has been read anyway; level Strict reads the key if necessary.
 */
final class Assertions {
  private Assertions() {}

  /** Returns the error if the mutation's assertion fails, otherwise null. */
  static TxnError.@Nullable AssertionFailed check(
      PrewriteTxn txn,
      MvccReader reader,
      PrewriteMutation mutation,
      @Nullable VersionedWrite newest,
      boolean isNewestLoaded) {
    Assertion assertion = mutation.assertion();
    if (assertion == Assertion.None
        || txn.assertionLevel() == AssertionLevel.Off
        || (txn.assertionLevel() != AssertionLevel.Strict && !isNewestLoaded)) {
      return null;
    }
    VersionedWrite change = newest;
    if (!isNewestLoaded || (newest != null && !newest.write().type().changesValue())) {
      change = reader.newestChange(mutation.encodedKey(), TimeStamp.MAX, TimeStamp.MAX);
    }
    boolean exists = change != null && change.write().type() == WriteType.PUT && !isFenced(change);
    boolean satisfied =
        switch (assertion) {
          case Exist -> exists;
          case NotExist -> !exists;
          case None, UNRECOGNIZED -> true;
        };
    if (satisfied) {
      return null;
    }
    return new TxnError.AssertionFailed(
        txn.startTs(),
        mutation.rawKey(),
        assertion,
        change == null ? 0 : change.write().startTs(),
        change == null ? 0 : change.commitTs());
  }

  private static boolean isFenced(VersionedWrite change) {
    Long fence = change.write().gcFence();
    return fence != null && fence != 0;
  }
}
