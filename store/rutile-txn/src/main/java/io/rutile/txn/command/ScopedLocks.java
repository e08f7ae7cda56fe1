package io.rutile.txn.command;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.kvrpcpb.KeyRange;
import io.rutile.proto.kvrpcpb.KeyRanges;
import io.rutile.txn.mvcc.LockScanner;
import io.rutile.txn.record.LockRecord;
import java.util.List;
import java.util.function.Predicate;

/**
 * Scans the locks that a request without keys applies to: all locks of its region, or only those
 * within the key ranges that the request gives as its scope.
 */
record ScopedLocks(List<KeyRange> ranges) {
  static ScopedLocks of(boolean hasScope, KeyRanges scope) {
    return new ScopedLocks(
        hasScope ? scope.getRangesList() : List.of(KeyRange.getDefaultInstance()));
  }

  /** Returns the next batch of matching locks, starting at the encoded key {@code fromKey}. */
  LockScanner.Batch next(CommandEnv env, byte[] fromKey, Predicate<LockRecord> filter) {
    LockScanner.Batch batch = new LockScanner.Batch();
    for (KeyRange range : ranges) {
      byte[] start = KeyCodec.encodeBound(range.getStartKey().toByteArray());
      byte[] end = KeyCodec.encodeBound(range.getEndKey().toByteArray());
      byte[] from = Bytes.compare(start, fromKey) > 0 ? start : fromKey;
      if (!batch.isFull() && Bytes.inRange(from, start, end)) {
        LockScanner.scan(env.snapshot(), from, end, filter, batch, env.statistics());
      }
    }
    return batch;
  }
}
