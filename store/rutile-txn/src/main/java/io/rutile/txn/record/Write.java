package io.rutile.txn.record;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A write CF record, stored under (key, commit_ts), or (key, start_ts) for a rollback.
 *
 * @param startTs the transaction's start_ts, under which a long value is stored in the default CF
 * @param shortValue the value of a Put if it is short; {@code p} marks a protected rollback
 * @param hasOverlappedRollback whether another transaction, whose start_ts equals this record's
 *     commit_ts, was rolled back on this key
 * @param gcFence null for none; 0 if the record was the key's newest version when it was rewritten;
 *     otherwise the commit_ts of the next newer version. A reader at or above a non-zero fence must
 *     not use this record
 * @param lastChange the last-change hint, for types that do not change the value
 * @param txnSource the write's origin for CDC, 0 for none
 */
public record Write(
    WriteType type,
    long startTs,
    byte @Nullable [] shortValue,
    boolean hasOverlappedRollback,
    @Nullable Long gcFence,
    LastChange lastChange,
    long txnSource) {

  private static final byte[] PROTECTED = {'p'};

  public Write(WriteType type, long startTs, byte @Nullable [] shortValue) {
    this(type, startTs, shortValue, false, null, LastChange.UNKNOWN, 0);
  }

  /** A rollback record; a protected one survives later rollbacks of other transactions. */
  public static Write rollback(long startTs, boolean isProtected) {
    return new Write(WriteType.ROLLBACK, startTs, isProtected ? PROTECTED : null);
  }

  /** Whether this is a rollback record that must not be collapsed. */
  public boolean isProtectedRollback() {
    return type == WriteType.ROLLBACK && Arrays.equals(shortValue, PROTECTED);
  }

  /** A copy with the overlapped rollback flag and the given GC fence. */
  public Write withOverlappedRollback(@Nullable Long fence) {
    return new Write(type, startTs, shortValue, true, fence, lastChange, txnSource);
  }

  public Write withLastChange(LastChange change) {
    return new Write(type, startTs, shortValue, hasOverlappedRollback, gcFence, change, txnSource);
  }

  public byte[] encode() {
    return WriteCodec.encode(this);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Write that && Arrays.equals(encode(), that.encode());
  }

  @Override
  public int hashCode() {
    return type.hashCode() * 31 + Long.hashCode(startTs);
  }
}
