package io.rutile.engine.rocks.scan;

import io.rutile.base.codec.storage.ByteReader;
import io.rutile.base.error.RutileException;
import io.rutile.engine.api.DataFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * Checks whether an SST file records its writer's session and its original file number. RocksDB
 * derives block cache keys from the two. Files that lack them, such as those of TiKV up to 6.1, all
 * get the same keys from an {@code SstFileReader} and would be served each other's blocks.
 *
 * <p>RocksDB's Java API exposes neither property, so they are read from the file: the footer of
 * format versions 1 to 5 points to the metaindex block, and that to the properties block.
 */
final class WriterIdentity {
  private static final int FOOTER_BYTES = 53;
  private static final int MAX_BLOCK_BYTES = 1 << 20;
  private static final byte[] ABSENT = {};

  private WriterIdentity() {}

  /** Whether the file has both properties. Returns false if it cannot be read or parsed. */
  static boolean isPresent(DataFiles files, Path file) {
    try {
      ByteReader footer =
          new ByteReader(read(files, file, files.size(file) - FOOTER_BYTES, FOOTER_BYTES));
      footer.skip(1); // checksum type
      byte[] handle = readBlock(files, file, footer).getOrDefault("rocksdb.properties", ABSENT);
      Map<String, byte[]> properties = readBlock(files, file, new ByteReader(handle));
      byte[] fileNumber = properties.getOrDefault("rocksdb.original.file.number", ABSENT);
      return properties.getOrDefault("rocksdb.creating.session.identity", ABSENT).length > 0
          && new ByteReader(fileNumber).readVarint() > 0;
    } catch (IOException | RutileException | IndexOutOfBoundsException e) {
      return false;
    }
  }

  /** Reads the entries of an uncompressed block. A block handle is an offset and a size. */
  private static Map<String, byte[]> readBlock(DataFiles files, Path file, ByteReader handle)
      throws IOException {
    byte[] bytes = read(files, file, handle.readVarint(), handle.readVarint());
    int end = bytes.length - Integer.BYTES;
    int restarts = ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getInt(end);
    if (restarts < 0 || restarts > end / Integer.BYTES) {
      throw new IOException("not an uncompressed block");
    }
    ByteReader entries = new ByteReader(bytes, 0, end - restarts * Integer.BYTES);
    Map<String, byte[]> found = new HashMap<>();
    String key = "";
    while (entries.hasRemaining()) {
      int shared = (int) entries.readVarint();
      int unshared = (int) entries.readVarint();
      int valueLength = (int) entries.readVarint();
      key =
          key.substring(0, shared)
              + new String(entries.readBytes(unshared), StandardCharsets.ISO_8859_1);
      found.put(key, entries.readBytes(valueLength));
    }
    return found;
  }

  private static byte[] read(DataFiles files, Path file, long offset, long length)
      throws IOException {
    if (length < 0 || length > MAX_BLOCK_BYTES) {
      throw new IOException("unexpected block size: " + length + " bytes");
    }
    try (InputStream in = files.read(file)) {
      in.skipNBytes(offset);
      return in.readNBytes((int) length);
    }
  }
}
