package io.rutile.engine.rocks;

import io.rutile.base.file.Directories;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * Removes an SST file from the MANIFEST of a closed database. RocksDB has no call that drops an L0
 * file without reading it. The edit is one more record in RocksDB's own format, written to a copy
 * that replaces the MANIFEST atomically. The next open deletes the file as obsolete. Stateless.
 */
final class ManifestEdits {
  private static final int BLOCK_BYTES = 32 * 1024;
  private static final int HEADER_BYTES = 7;
  private static final int CRC_MASK = 0xa282ead8;

  // Types of log records.
  private static final byte FULL = 1;
  private static final byte FIRST = 2;
  private static final byte LAST = 4;

  // Tags of a version edit.
  private static final int DELETED_FILE = 6;
  private static final int COLUMN_FAMILY = 200;

  private ManifestEdits() {}

  static void removeFile(Path directory, DataFiles files, Cf cf, int level, long number)
      throws IOException {
    ByteArrayOutputStream edit = new ByteArrayOutputStream();
    for (long field : new long[] {COLUMN_FAMILY, cf.ordinal(), DELETED_FILE, level, number}) {
      writeVarint(edit, field);
    }
    Path manifest = directory.resolve(currentManifest(directory, files));
    Path copy = directory.resolve(manifest.getFileName() + ".dbtmp");
    try (InputStream in = files.read(manifest);
        OutputStream out = files.write(copy)) {
      out.write(record(edit.toByteArray(), in.transferTo(out)));
    }
    try (FileChannel written = FileChannel.open(copy, StandardOpenOption.WRITE)) {
      written.force(true);
    }
    Files.move(copy, manifest, StandardCopyOption.ATOMIC_MOVE);
    Directories.force(directory);
  }

  static String currentManifest(Path directory, DataFiles files) throws IOException {
    try (InputStream in = files.read(directory.resolve(EngineDirectory.CURRENT))) {
      return new String(in.readAllBytes(), StandardCharsets.US_ASCII).strip();
    }
  }

  /** The bytes that append a short payload to a log of that length. */
  static byte[] record(byte[] payload, long logBytes) {
    ByteBuffer out =
        ByteBuffer.allocate(payload.length + 2 * HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    int room = BLOCK_BYTES - (int) (logBytes % BLOCK_BYTES);
    if (room < HEADER_BYTES) {
      out.put(new byte[room]);
      room = BLOCK_BYTES;
    }
    int fits = room - HEADER_BYTES;
    if (fits >= payload.length) {
      putFragment(out, FULL, payload, 0, payload.length);
    } else {
      putFragment(out, FIRST, payload, 0, fits);
      putFragment(out, LAST, payload, fits, payload.length - fits);
    }
    byte[] bytes = new byte[out.flip().remaining()];
    out.get(bytes);
    return bytes;
  }

  private static void putFragment(ByteBuffer out, byte type, byte[] payload, int from, int length) {
    CRC32C crc = new CRC32C();
    crc.update(type);
    crc.update(payload, from, length);
    out.putInt(Integer.rotateRight((int) crc.getValue(), 15) + CRC_MASK)
        .putShort((short) length)
        .put(type)
        .put(payload, from, length);
  }

  private static void writeVarint(ByteArrayOutputStream out, long value) {
    long rest = value;
    for (; rest >= 0x80; rest >>>= 7) {
      out.write((int) (rest & 0x7f) | 0x80);
    }
    out.write((int) rest);
  }
}
