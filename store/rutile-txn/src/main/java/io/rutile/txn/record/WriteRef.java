package io.rutile.txn.record;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.TimeStamp;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A write record parsed in place. Readers examine many records and keep few, so nothing is copied
 * until it is needed. One instance is reused for successive records; owned by one thread.
 */
public final class WriteRef {
  private byte[] bytes = Bytes.EMPTY;
  WriteType type = WriteType.ROLLBACK;
  long startTs;
  int shortValueOffset;
  int shortValueLength;
  boolean hasOverlappedRollback;
  boolean hasGcFence;
  long gcFence;
  long lastChangeTs;
  long lastChangeVersions;
  long txnSource;

  /**
   * Parses {@code encoded}, which must not change while this refers to it.
   *
   * @throws io.rutile.base.error.CorruptionException when it is not a write record
   */
  public WriteRef parse(byte[] encoded) {
    bytes = encoded;
    WriteCodec.parse(encoded, this);
    return this;
  }

  void reset() {
    shortValueLength = -1;
    hasOverlappedRollback = false;
    hasGcFence = false;
    gcFence = 0;
    lastChangeTs = 0;
    lastChangeVersions = 0;
    txnSource = 0;
  }

  public WriteType type() {
    return type;
  }

  public long startTs() {
    return startTs;
  }

  public boolean hasShortValue() {
    return shortValueLength >= 0;
  }

  public int shortValueLength() {
    return shortValueLength;
  }

  /** Where the short value begins in the record. */
  public int shortValueOffset() {
    return shortValueOffset;
  }

  /** A copy of the short value; null if there is none. */
  public byte @Nullable [] shortValue() {
    return shortValueLength < 0
        ? null
        : Arrays.copyOfRange(bytes, shortValueOffset, shortValueOffset + shortValueLength);
  }

  public boolean hasOverlappedRollback() {
    return hasOverlappedRollback;
  }

  /**
   * Whether a reader at {@code readTs} may use this Put or Delete if it is the newest one that the
   * reader finds. The GC fence forbids that when a newer version at or below {@code readTs} existed
   * and has since been collected.
   */
  public boolean isUsableAt(long readTs) {
    return !hasGcFence || gcFence == 0 || Long.compareUnsigned(gcFence, readTs) > 0;
  }

  /** Whether a GC fence shows that this Put or Delete is not the key's newest version. */
  public boolean isFenced() {
    return !isUsableAt(TimeStamp.MAX);
  }

  /** The timestamp of the last-change hint; see {@link LastChange}. */
  public long lastChangeTs() {
    return lastChangeTs;
  }

  /** The version count of the last-change hint; see {@link LastChange}. */
  public long lastChangeVersions() {
    return lastChangeVersions;
  }

  public LastChange lastChange() {
    return LastChange.ofParts(lastChangeTs, lastChangeVersions);
  }

  public Write toWrite() {
    return new Write(
        type,
        startTs,
        shortValue(),
        hasOverlappedRollback,
        hasGcFence ? (Long) gcFence : null,
        lastChange(),
        txnSource);
  }
}
