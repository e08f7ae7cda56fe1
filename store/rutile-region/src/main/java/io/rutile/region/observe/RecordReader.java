package io.rutile.region.observe;

import io.rutile.base.error.CorruptionException;

/**
 * Decodes MVCC records for the consistency check, which must compare replicas that have run GC at
 * different safe points. Reads one record at a time; not thread-safe.
 */
public interface RecordReader {
  /**
   * Moves to a write CF record, which must not be modified while it is current.
   *
   * @throws CorruptionException if it is not a write record
   */
  void readWrite(byte[] value);

  /** The start_ts of the current record. */
  long startTs();

  /** Whether the current record is a Put or a Delete, and so hides older versions. */
  boolean changesValue();

  /** Whether a read at {@code readTs} finds a value, if this is the newest record it can see. */
  boolean hasValueAt(long readTs);

  /** Whether the value is inlined in the record. */
  boolean hasShortValue();

  /**
   * The start_ts of a lock.
   *
   * @throws CorruptionException unless it is the lock of a single transaction
   */
  long lockStartTs(byte[] value);

  /** Whether the API version lets raw values have a TTL. */
  default boolean supportsTtl() {
    return false;
  }

  /**
   * Whether this default CF value can expire, so that a replica may drop it according to its local
   * clock.
   */
  default boolean mayExpire(byte[] value) {
    return false;
  }

  /**
   * Whether this default CF entry is an API V2 RawKV version that GC keeps until it is overwritten,
   * which means that it is not a deletion and has no TTL.
   */
  default boolean isPermanentRawVersion(byte[] dataKey, byte[] value) {
    return false;
  }

  /** Cuts the expiry time off an API V2 RawKV version. Returns any other default CF value as is. */
  default byte[] withoutExpiry(byte[] dataKey, byte[] value) {
    return value;
  }

  /** For a store without a transaction layer. */
  RecordReader NONE =
      new RecordReader() {
        @Override
        public void readWrite(byte[] value) {
          throw unsupported();
        }

        @Override
        public long startTs() {
          throw unsupported();
        }

        @Override
        public boolean changesValue() {
          throw unsupported();
        }

        @Override
        public boolean hasValueAt(long readTs) {
          throw unsupported();
        }

        @Override
        public boolean hasShortValue() {
          throw unsupported();
        }

        @Override
        public long lockStartTs(byte[] value) {
          throw unsupported();
        }

        private CorruptionException unsupported() {
          return new CorruptionException(
              "KV:Storage:Corruption",
              "cannot read a transactional record: this store has no transaction layer");
        }
      };
}
