package io.rutile.engine.crypt;

import static io.rutile.engine.logformat.LogFormat.BLOCK_BYTES;
import static io.rutile.engine.logformat.LogFormat.HEADER_BYTES;

import io.rutile.base.text.Causes;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.logformat.LogFormat;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs RocksDB's encrypted WAL and MANIFEST files after a power failure. A file may keep its
 * length while unsynced pages read as zeros. RocksDB skips such zeros in a plain file, but not in
 * an encrypted one:
 *
 * <ul>
 *   <li>A file whose encryption header is zeroed or truncated cannot be opened. Nothing in it was
 *       synced, since the header is written first. It gets a new header, and whatever follows reads
 *       as a torn tail.
 *   <li>Zeros at the end of a MANIFEST decrypt to garbage, which counts as corruption. They are
 *       truncated, but only at a record boundary, because ciphertext may also end with zero bytes.
 * </ul>
 *
 * <p>No byte of a record is ever changed. The database must not be open.
 */
public final class TornWrites {
  private static final Logger LOG = LoggerFactory.getLogger(TornWrites.class);

  private TornWrites() {}

  /** Repairs the files of the database in that directory, if there is one. */
  public static void repair(Path directory, FileKeys keys) {
    try {
      for (Path file :
          Conversion.list(directory, name -> name.matches("\\d+\\.log|MANIFEST-\\d+"))) {
        byte[] header = EncryptionHeader.read(file);
        if (isTorn(header)) {
          rewriteHeader(file, keys);
        } else if (EncryptionHeader.isValid(header)
            && file.getFileName().toString().startsWith("MANIFEST")) {
          truncateZeroTail(file, keys);
        }
      }
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO,
          "failed to check the WAL and MANIFEST in " + directory + ": " + Causes.describe(e),
          e);
    }
  }

  private static boolean isTorn(byte[] header) {
    return header.length > 0
        && (EncryptionHeader.isTruncated(header) || Arrays.equals(header, new byte[header.length]));
  }

  private static void rewriteHeader(Path file, FileKeys keys) throws IOException {
    Files.write(file, keys.newHeader(), StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
    LOG.atWarn()
        .addKeyValue("path", file)
        .log("rewrote an encryption header that was never synced");
  }

  private static void truncateZeroTail(Path file, FileKeys keys) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      long size = channel.size();
      long zerosStart = startOfTrailingZeros(channel);
      if (size - zerosStart < HEADER_BYTES) {
        return;
      }
      long end =
          EncryptionHeader.BYTES + recordBoundary(file, keys, zerosStart - EncryptionHeader.BYTES);
      if (size - end >= HEADER_BYTES) {
        channel.truncate(end);
        channel.force(true);
        LOG.atWarn()
            .addKeyValue("path", file)
            .addKeyValue("bytes", size - end)
            .log("truncated zeros that a power failure left at the end of the MANIFEST");
      }
    }
  }

  /** The offset at which the file's trailing zeros begin, but at least the header's length. */
  private static long startOfTrailingZeros(FileChannel channel) throws IOException {
    long end = channel.size();
    while (end > EncryptionHeader.BYTES) {
      ByteBuffer chunk =
          ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, end - EncryptionHeader.BYTES));
      long start = end - chunk.capacity();
      while (chunk.hasRemaining()) {
        if (channel.read(chunk, start + chunk.position()) < 0) {
          throw new EOFException("the file shrank while it was read");
        }
      }
      for (; end > start; end--) {
        if (chunk.get((int) (end - 1 - start)) != 0) {
          return end;
        }
      }
    }
    return end;
  }

  /** The first record boundary at or after an offset of the decrypted contents. */
  private static long recordBoundary(Path file, FileKeys keys, long offset) throws IOException {
    long blockStart = offset - offset % BLOCK_BYTES;
    try (InputStream in = new EncryptedFiles(keys).read(file)) {
      in.skipNBytes(blockStart);
      return blockStart
          + LogFormat.nextBoundary(in.readNBytes(BLOCK_BYTES), (int) (offset - blockStart));
    }
  }
}
