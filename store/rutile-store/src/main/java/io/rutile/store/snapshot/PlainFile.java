package io.rutile.store.snapshot;

import io.rutile.base.codec.storage.ByteWriter;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineIterator;
import io.rutile.store.region.DataKeys;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.BiConsumer;

/**
 * The snapshot file format for the lock CF, which is small: alternating keys and values, each
 * prefixed by its length as a signed varint, and an empty key at the end.
 */
final class PlainFile {
  private static final int END = 0;
  private static final int MAX_VARINT_BITS = 35;

  private PlainFile() {}

  /**
   * Writes the iterator's remaining entries. If there are none, creates no file and returns false.
   */
  static boolean write(DataFiles files, Path file, EngineIterator it) {
    if (!it.valid()) {
      return false;
    }
    try {
      try (OutputStream out = new BufferedOutputStream(files.write(file))) {
        for (; it.valid(); it.next()) {
          out.write(
              new ByteWriter()
                  .writeCompactBytes(it.key())
                  .writeCompactBytes(it.value())
                  .toByteArray());
        }
        out.write(END);
      }
      try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
        channel.force(true);
      }
      return true;
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot write " + file, e);
    }
  }

  /** Whether a file has this format and is not an SST, judging by its first and last bytes. */
  static boolean isPlain(DataFiles files, Path file) {
    try (InputStream end = files.read(file);
        InputStream in = files.read(file)) {
      end.skipNBytes(files.size(file) - 1);
      if (end.read() != END) {
        return false;
      }
      int length = in.read();
      while (length > Byte.MAX_VALUE) {
        length = in.read();
      }
      return in.read() == DataKeys.PREFIX;
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot read " + file, e);
    }
  }

  /**
   * Passes each entry of the file to the consumer.
   *
   * @throws SnapshotFiles.SnapshotException if the file is truncated or malformed
   */
  static void read(DataFiles files, Path file, BiConsumer<byte[], byte[]> consumer) {
    try (InputStream in = new BufferedInputStream(files.read(file))) {
      for (byte[] key = next(in); key.length > 0; key = next(in)) {
        if (key[0] != DataKeys.PREFIX) {
          throw new IOException("snapshot file contains a key that is not a data key");
        }
        consumer.accept(key, next(in));
      }
    } catch (IOException e) {
      throw new SnapshotFiles.SnapshotException("cannot read " + file, e);
    }
  }

  private static byte[] next(InputStream in) throws IOException {
    long zigzag = 0;
    int bits = 0;
    int nextByte;
    do {
      nextByte = in.read();
      if (nextByte < 0 || bits >= MAX_VARINT_BITS) {
        throw new EOFException("snapshot file is truncated in the middle of a record");
      }
      zigzag |= (nextByte & 0x7FL) << bits;
      bits += 7;
    } while (nextByte > Byte.MAX_VALUE);
    long length = (zigzag >>> 1) ^ -(zigzag & 1);
    byte[] bytes = length < 0 || length > Integer.MAX_VALUE ? null : in.readNBytes((int) length);
    if (bytes == null || bytes.length < length) {
      throw new EOFException("snapshot file is truncated in the middle of a record");
    }
    return bytes;
  }
}
