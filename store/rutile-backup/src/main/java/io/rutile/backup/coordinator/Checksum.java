package io.rutile.backup.coordinator;

import io.rutile.base.text.Texts;
import io.rutile.proto.backup.File;
import java.util.List;

/** BR's checksum of a set of keys and values, which does not depend on their order. */
record Checksum(long crc64Xor, long keys, long bytes) {
  static final Checksum EMPTY = new Checksum(0, 0, 0);

  static Checksum of(List<File> files) {
    return files.stream()
        .map(file -> new Checksum(file.getCrc64Xor(), file.getTotalKvs(), file.getTotalBytes()))
        .reduce(EMPTY, Checksum::plus);
  }

  Checksum plus(Checksum other) {
    return new Checksum(crc64Xor ^ other.crc64Xor, keys + other.keys, bytes + other.bytes);
  }

  @Override
  public String toString() {
    return Texts.format("%d keys, %d bytes, crc64xor %016x", keys, bytes, crc64Xor);
  }
}
