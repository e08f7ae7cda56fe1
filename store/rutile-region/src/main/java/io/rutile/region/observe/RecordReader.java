package io.rutile.region.observe;

import io.rutile.base.error.CorruptionException;

/**
 * Reads what transactions write into a region, as far as replication has to understand it: replicas
 * that have collected old versions up to different times are still to be compared. Reads one record
 * after the other, for one thread.
 */
public interface RecordReader {
  /**
   * Turns to a record of the write family, which must not change meanwhile.
   *
   * @throws CorruptionException when it is not a write record
   */
  void readWrite(byte[] value);

  /** When the transaction began that wrote this record. */
  long startTs();

  /** Whether this version, a Put or a Delete, hides those before it. */
  boolean changesValue();

  /** Whether those who read at {@code readTs}, and find this version first, see a value. */
  boolean hasValueAt(long readTs);

  /** Whether the value stands in the record itself. */
  boolean hasShortValue();

  /**
   * When the transaction began that holds a lock.
   *
   * @throws CorruptionException when it is not the lock of one transaction
   */
  long lockStartTs(byte[] value);

  /** Whether a replica may drop this value of the default CF by its own clock. */
  default boolean mayExpire(byte[] value) {
    return false;
  }

  /**
   * Whether this entry of the default CF is a RawKV version of API V2 that GC keeps until it is
   * overwritten: neither a deletion nor a value with a TTL.
   */
  default boolean isPermanentRawVersion(byte[] dataKey, byte[] value) {
    return false;
  }

  /** For a store without transactions: nothing in it is a record. */
  RecordReader NONE =
      new RecordReader() {
        @Override
        public void readWrite(byte[] value) {
          throw none();
        }

        @Override
        public long startTs() {
          throw none();
        }

        @Override
        public boolean changesValue() {
          throw none();
        }

        @Override
        public boolean hasValueAt(long readTs) {
          throw none();
        }

        @Override
        public boolean hasShortValue() {
          throw none();
        }

        @Override
        public long lockStartTs(byte[] value) {
          throw none();
        }

        private CorruptionException none() {
          return new CorruptionException(
              "KV:Storage:Corruption",
              "cannot read a transactional record: this store has no transaction layer");
        }
      };
}
