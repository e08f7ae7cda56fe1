package io.rutile.engine.crypt;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * What an encrypted file begins with, in plain: which key it has and where its counter starts. As
 * long as a page, so that what follows stays aligned.
 */
final class FilePrefix {
  static final int BYTES = 4096;

  private static final long MAGIC = 0x52_55_54_49_4C_45_45_01L; // "RUTILEE", version 1
  private static final int COUNTER_OFFSET = 16;

  private FilePrefix() {}

  static byte[] of(long keyId, byte[] counter) {
    return ByteBuffer.allocate(BYTES).putLong(MAGIC).putLong(keyId).put(counter).array();
  }

  /** Whether a file that begins so is an encrypted one. */
  static boolean is(byte[] start) {
    return start.length == BYTES && ByteBuffer.wrap(start).getLong() == MAGIC;
  }

  /** Whether these first bytes of a file are a prefix that was cut short. */
  static boolean isTruncated(byte[] start) {
    byte[] magic = ByteBuffer.allocate(Long.BYTES).putLong(MAGIC).array();
    int compared = Math.min(start.length, magic.length);
    return start.length < BYTES && Arrays.equals(start, 0, compared, magic, 0, compared);
  }

  /** The first bytes of a file: as many as a prefix has, or all of a shorter file. */
  static byte[] read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return in.readNBytes(BYTES);
    }
  }

  static long keyId(byte[] prefix) {
    return ByteBuffer.wrap(prefix).getLong(Long.BYTES);
  }

  static byte[] counter(byte[] prefix) {
    return Arrays.copyOfRange(prefix, COUNTER_OFFSET, COUNTER_OFFSET + FileCipher.BLOCK_BYTES);
  }
}
