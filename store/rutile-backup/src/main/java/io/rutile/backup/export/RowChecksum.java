package io.rutile.backup.export;

import io.rutile.proto.backup.File;
import io.rutile.txn.raw.Crc64;

/** BR's checksum over the rows of a file. Owned by one thread. */
final class RowChecksum {
  private final Crc64 crc = new Crc64();
  private long crc64Xor;
  private long keys;
  private long bytes;

  void add(Row row) {
    keys++;
    bytes += row.userKey().length + row.userValue().length;
    crc.reset();
    crc64Xor ^= crc.update(row.userKey()).update(row.userValue()).value();
  }

  long bytes() {
    return bytes;
  }

  File.Builder toFileBuilder() {
    return File.newBuilder().setTotalKvs(keys).setTotalBytes(bytes).setCrc64Xor(crc64Xor);
  }
}
