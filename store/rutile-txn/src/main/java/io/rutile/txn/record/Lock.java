package io.rutile.txn.record;

import io.rutile.base.bytes.Bytes;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One transaction's lock on one key, in the lock CF or in memory.
 *
 * @param type the lock type, which determines the type of the commit record
 * @param primary raw (not encoded) primary key of the transaction
 * @param startTs the transaction's start_ts, which identifies it
 * @param ttl the TTL in milliseconds, counted from the physical part of {@code startTs}
 * @param shortValue the value of a Put of at most {@link #MAX_SHORT_VALUE_BYTES} bytes, which is
 *     then not stored in the default CF
 * @param forUpdateTs non-zero if the transaction is pessimistic
 * @param txnSize the client's estimate of the number of keys in the transaction, 0 for unknown
 * @param minCommitTs lower bound of the commit_ts, 0 for none
 * @param useAsyncCommit whether the transaction is committed as soon as all its locks are written
 * @param secondaries raw keys of the other locks, on the primary of an async commit only
 * @param rollbackTs start_ts of transactions whose protected rollback this lock must carry to its
 *     commit record
 * @param lastChange the last-change hint, for types that do not change the value
 * @param txnSource the write's origin for CDC, 0 for none
 * @param lockedWithConflict whether the pessimistic lock was acquired despite a newer version
 * @param generation flush number of a pipelined transaction, 0 for others
 * @param useOnePc whether the lock belongs to a 1PC commit in flight; set only on memory locks
 */
public record Lock(
    LockType type,
    byte[] primary,
    long startTs,
    long ttl,
    byte @Nullable [] shortValue,
    long forUpdateTs,
    long txnSize,
    long minCommitTs,
    boolean useAsyncCommit,
    List<byte[]> secondaries,
    long[] rollbackTs,
    LastChange lastChange,
    long txnSource,
    boolean lockedWithConflict,
    long generation,
    boolean useOnePc)
    implements LockRecord {

  /** Values up to this size are inlined in lock and write records. */
  public static final int MAX_SHORT_VALUE_BYTES = 255;

  private static final long[] NO_TS = {};

  public static Builder builder(LockType type, byte[] primary, long startTs) {
    return new Builder(type, primary, startTs);
  }

  public Builder toBuilder() {
    Builder builder = new Builder(type, primary, startTs);
    builder.ttl = ttl;
    builder.shortValue = shortValue;
    builder.forUpdateTs = forUpdateTs;
    builder.txnSize = txnSize;
    builder.minCommitTs = minCommitTs;
    builder.useAsyncCommit = useAsyncCommit;
    builder.secondaries = secondaries;
    builder.rollbackTs = rollbackTs;
    builder.lastChange = lastChange;
    builder.txnSource = txnSource;
    builder.lockedWithConflict = lockedWithConflict;
    builder.generation = generation;
    builder.useOnePc = useOnePc;
    return builder;
  }

  public boolean isPessimistic() {
    return type == LockType.PESSIMISTIC;
  }

  public boolean isPrimary(byte[] rawKey) {
    return Arrays.equals(primary, rawKey);
  }

  @Override
  public byte[] encode() {
    return LockCodec.encode(this);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Lock that
        && Arrays.equals(encode(), that.encode())
        && useOnePc == that.useOnePc;
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(primary) * 31 + Long.hashCode(startTs);
  }

  @Override
  public String toString() {
    return "Lock{"
        + type
        + " primary="
        + Bytes.hex(primary)
        + " start_ts="
        + Long.toUnsignedString(startTs)
        + " ttl="
        + ttl
        + " for_update_ts="
        + Long.toUnsignedString(forUpdateTs)
        + " min_commit_ts="
        + Long.toUnsignedString(minCommitTs)
        + " async="
        + useAsyncCommit
        + "}";
  }

  /** Collects the fields of a lock. Owned by one caller. */
  public static final class Builder {
    private final LockType type;
    private final byte[] primary;
    private final long startTs;
    private long ttl;
    private byte @Nullable [] shortValue;
    private long forUpdateTs;
    private long txnSize;
    private long minCommitTs;
    private boolean useAsyncCommit;
    private List<byte[]> secondaries = List.of();
    private long[] rollbackTs = NO_TS;
    private LastChange lastChange = LastChange.UNKNOWN;
    private long txnSource;
    private boolean lockedWithConflict;
    private long generation;
    private boolean useOnePc;

    private Builder(LockType type, byte[] primary, long startTs) {
      this.type = type;
      this.primary = primary;
      this.startTs = startTs;
    }

    public Builder ttl(long millis) {
      ttl = millis;
      return this;
    }

    public Builder shortValue(byte @Nullable [] value) {
      shortValue = value;
      return this;
    }

    public Builder forUpdateTs(long timestamp) {
      forUpdateTs = timestamp;
      return this;
    }

    public Builder txnSize(long size) {
      txnSize = size;
      return this;
    }

    public Builder minCommitTs(long timestamp) {
      minCommitTs = timestamp;
      return this;
    }

    /** Marks the lock as part of an async commit. Only the primary lists secondaries. */
    public Builder asyncCommit(List<byte[]> rawSecondaries) {
      useAsyncCommit = true;
      secondaries = rawSecondaries;
      return this;
    }

    /** Reverts the lock to plain 2PC. */
    public Builder noAsyncCommit() {
      useAsyncCommit = false;
      secondaries = List.of();
      return this;
    }

    public Builder rollbackTs(long[] timestamps) {
      rollbackTs = timestamps;
      return this;
    }

    public Builder lastChange(LastChange change) {
      lastChange = change;
      return this;
    }

    public Builder txnSource(long source) {
      txnSource = source;
      return this;
    }

    public Builder lockedWithConflict(boolean conflict) {
      lockedWithConflict = conflict;
      return this;
    }

    public Builder generation(long number) {
      generation = number;
      return this;
    }

    public Builder useOnePc(boolean onePc) {
      useOnePc = onePc;
      return this;
    }

    public Lock build() {
      return new Lock(
          type,
          primary,
          startTs,
          ttl,
          shortValue,
          forUpdateTs,
          txnSize,
          minCommitTs,
          useAsyncCommit,
          secondaries,
          rollbackTs,
          lastChange,
          txnSource,
          lockedWithConflict,
          generation,
          useOnePc);
    }
  }
}
