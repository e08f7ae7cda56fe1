package io.rutile.txn.record;

import io.rutile.base.codec.Numbers;
import io.rutile.base.error.CorruptionException;
import io.rutile.region.observe.RecordReader;

/** Locks and write records as replication reads them. Owned by one thread. */
public final class StoredRecords implements RecordReader {
  private final WriteRef write = new WriteRef();
  private final boolean hasTtl;

  public StoredRecords() {
    this(false);
  }

  /**
   * @param hasTtl whether the store has API V1TTL, whose values end with their expiry or 0
   */
  public StoredRecords(boolean hasTtl) {
    this.hasTtl = hasTtl;
  }

  @Override
  public boolean mayExpire(byte[] value) {
    return hasTtl
        && value.length >= Long.BYTES
        && Numbers.getLong(value, value.length - Long.BYTES) != 0;
  }

  @Override
  public void readWrite(byte[] value) {
    write.parse(value);
  }

  @Override
  public long startTs() {
    return write.startTs();
  }

  @Override
  public boolean changesValue() {
    return write.type().changesValue();
  }

  @Override
  public boolean hasValueAt(long readTs) {
    return write.type() == WriteType.PUT && write.isUsableAt(readTs);
  }

  @Override
  public boolean hasShortValue() {
    return write.hasShortValue();
  }

  @Override
  public long lockStartTs(byte[] value) {
    if (LockCodec.decode(value) instanceof Lock lock) {
      return lock.startTs();
    }
    throw new CorruptionException("KV:Storage:Corruption", "unexpected shared lock record");
  }
}
