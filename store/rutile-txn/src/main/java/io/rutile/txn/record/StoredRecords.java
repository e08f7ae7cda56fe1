package io.rutile.txn.record;

import io.rutile.base.codec.Numbers;
import io.rutile.base.error.CorruptionException;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.region.observe.RecordReader;
import java.util.Arrays;

/** The {@link RecordReader} for lock and write records. Owned by one thread. */
public final class StoredRecords implements RecordReader {
  private static final int HAS_EXPIRY = 1;

  private final WriteRef write = new WriteRef();
  private final APIVersion api;

  public StoredRecords() {
    this(APIVersion.V1);
  }

  public StoredRecords(APIVersion api) {
    this.api = api;
  }

  @Override
  public boolean isPermanentRawVersion(byte[] dataKey, byte[] value) {
    return isRawVersion(dataKey, value, 0);
  }

  @Override
  public byte[] withoutExpiry(byte[] dataKey, byte[] value) {
    int userBytes = value.length - Long.BYTES - 1;
    return userBytes >= 0 && isRawVersion(dataKey, value, HAS_EXPIRY)
        ? Arrays.copyOf(value, userBytes)
        : value;
  }

  /** A raw key of API V2 starts with {@code r}, and its value ends with a byte of flags. */
  private boolean isRawVersion(byte[] dataKey, byte[] value, int flags) {
    return api == APIVersion.V2
        && dataKey[1] == 'r'
        && value.length > 0
        && value[value.length - 1] == flags;
  }

  @Override
  public boolean supportsTtl() {
    return api != APIVersion.V1;
  }

  /** A value of API V1TTL ends with its expiry, or 0. */
  @Override
  public boolean mayExpire(byte[] value) {
    return api == APIVersion.V1TTL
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
