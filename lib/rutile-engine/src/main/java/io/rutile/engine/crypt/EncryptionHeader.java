package io.rutile.engine.crypt;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The plaintext header of an encrypted file: a magic number, the key ID and the initial counter. It
 * is padded to a page, so that the contents stay aligned.
 */
final class EncryptionHeader {
  static final int BYTES = 4096;

  private static final long MAGIC = 0x52_55_54_49_4C_45_45_01L; // "RUTILEE", version 1
  private static final int COUNTER_OFFSET = 16;

  private EncryptionHeader() {}

  static byte[] of(long keyId, byte[] counter) {
    return ByteBuffer.allocate(BYTES).putLong(MAGIC).putLong(keyId).put(counter).array();
  }

  /** Whether these first bytes of a file are an encryption header. */
  static boolean isValid(byte[] header) {
    return header.length == BYTES && ByteBuffer.wrap(header).getLong() == MAGIC;
  }

  /** Whether these first bytes of a file are a truncated header. */
  static boolean isTruncated(byte[] header) {
    byte[] magic = ByteBuffer.allocate(Long.BYTES).putLong(MAGIC).array();
    int compared = Math.min(header.length, magic.length);
    return header.length < BYTES && Arrays.equals(header, 0, compared, magic, 0, compared);
  }

  /** Reads up to a header's length from the start of the file. */
  static byte[] read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(BYTES);
    }
  }

  static long keyId(byte[] header) {
    return ByteBuffer.wrap(header).getLong(Long.BYTES);
  }

  static byte[] counter(byte[] header) {
    return Arrays.copyOfRange(header, COUNTER_OFFSET, COUNTER_OFFSET + FileCipher.BLOCK_BYTES);
  }
}
