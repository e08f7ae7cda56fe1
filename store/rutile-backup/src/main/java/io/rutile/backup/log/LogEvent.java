package io.rutile.backup.log;

import io.rutile.base.error.CorruptionException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.Consumer;

/**
 * One change in a data file. In the file, the key and the value are each preceded by their length
 * as four little-endian bytes.
 *
 * @param key the encoded key, with its timestamp and without the engine's data prefix
 */
public record LogEvent(byte[] key, byte[] value) {
  private static final String CODE = "KV:BackupStream:Corrupted";

  /** Far above the size of a Raft entry, which bounds every change. */
  private static final int MAX_FIELD_BYTES = 128 << 20;

  int size() {
    return 2 * Integer.BYTES + key.length + value.length;
  }

  void write(ByteBuffer out) {
    out.order(ByteOrder.LITTLE_ENDIAN);
    out.putInt(key.length).put(key).putInt(value.length).put(value);
  }

  /** Visits every event of a decrypted, decompressed file. */
  static void forEach(InputStream in, Consumer<LogEvent> visitor) throws IOException {
    byte[] length;
    while ((length = in.readNBytes(Integer.BYTES)).length > 0) {
      visitor.accept(new LogEvent(field(length, in), field(in.readNBytes(Integer.BYTES), in)));
    }
  }

  private static byte[] field(byte[] prefix, InputStream in) throws IOException {
    if (prefix.length < Integer.BYTES) {
      throw new CorruptionException(CODE, "a log file is truncated in the middle of an event");
    }
    int length = ByteBuffer.wrap(prefix).order(ByteOrder.LITTLE_ENDIAN).getInt();
    if (length >= 0 && length <= MAX_FIELD_BYTES) {
      byte[] field = in.readNBytes(length);
      if (field.length == length) {
        return field;
      }
    }
    throw new CorruptionException(CODE, "a log event extends past the end of its file");
  }
}
