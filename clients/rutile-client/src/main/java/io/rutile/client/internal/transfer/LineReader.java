package io.rutile.client.internal.transfer;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads lines of bounded length that end in LF, CRLF or CR. The input is UTF-8, or UTF-16 after a
 * byte order mark, as Windows PowerShell redirects output. Unlike a {@code BufferedReader}, it
 * decodes line by line, so malformed bytes are reported at their own line. Owned by one thread.
 */
public final class LineReader {
  /** Large enough for a hex-encoded value of four times the default size limit. */
  private static final int MAX_LINE_MIB = 64;

  private static final int BUFFER_BYTES = 64 << 10;
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private final InputStream in;
  private final Charset charset;
  private final int unitBytes;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private final CRC32C checksum = new CRC32C();
  private int position;
  private int limit;
  private boolean afterCarriageReturn;
  private long lines;

  /** The caller remains responsible for closing {@code input}. */
  public LineReader(InputStream input) throws IOException {
    PushbackInputStream peekable = new PushbackInputStream(input, 2);
    byte[] first = peekable.readNBytes(2);
    peekable.unread(first);
    in = peekable;
    if (Arrays.equals(first, BYTE_ORDER_MARK.getBytes(UTF_16LE))) {
      charset = UTF_16LE;
    } else {
      charset = Arrays.equals(first, BYTE_ORDER_MARK.getBytes(UTF_16BE)) ? UTF_16BE : UTF_8;
    }
    unitBytes = charset.equals(UTF_8) ? 1 : 2;
  }

  /** Returns how many lines {@link #next} has returned. */
  public long lines() {
    return lines;
  }

  /** Returns a checksum of the lines returned so far, ignoring encoding and line endings. */
  public long checksum() {
    return checksum.getValue();
  }

  /**
   * Returns the next line, or null at the end.
   *
   * @throws IllegalArgumentException if it is too long or malformed
   */
  public @Nullable String next() throws IOException {
    byte[] bytes = nextBytes();
    if (bytes == null) {
      return null;
    }
    String line = new String(bytes, charset);
    if (line.indexOf('\uFFFD') >= 0) {
      checkEncoding(bytes);
    }
    // Concatenated files have a byte order mark on later lines too.
    line = line.startsWith(BYTE_ORDER_MARK) ? line.substring(1) : line;
    checksum.update(line.getBytes(UTF_8));
    checksum.update('\n');
    lines++;
    return line;
  }

  private void checkEncoding(byte[] bytes) {
    try {
      charset.newDecoder().decode(ByteBuffer.wrap(bytes));
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException(
          "not valid " + charset + "; convert the file, or use key_hex and value_hex", e);
    }
  }

  private byte @Nullable [] nextBytes() throws IOException {
    if (afterCarriageReturn && fill() && unitAt(position) == '\n') {
      position += unitBytes;
    }
    afterCarriageReturn = false;
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    while (fill()) {
      int end = position;
      while (end + unitBytes <= limit && unitAt(end) != '\n' && unitAt(end) != '\r') {
        end += unitBytes;
      }
      if (line.size() + end - position > MAX_LINE_MIB << 20) {
        throw new IllegalArgumentException(
            "longer than " + MAX_LINE_MIB + " MiB; expected one JSON object per line");
      }
      line.write(buffer, position, end - position);
      position = end;
      if (end + unitBytes <= limit) {
        afterCarriageReturn = unitAt(end) == '\r';
        position += unitBytes;
        return line.toByteArray();
      }
    }
    line.write(
        buffer,
        position,
        limit - position); // An incomplete UTF-16 code unit may remain at the end of the input.
    position = limit;
    return line.size() == 0 ? null : line.toByteArray();
  }

  /** Refills the buffer if needed. Returns whether another code unit is available. */
  private boolean fill() throws IOException {
    while (limit - position < unitBytes) {
      limit -= position;
      System.arraycopy(buffer, position, buffer, 0, limit);
      position = 0;
      int read = in.read(buffer, limit, buffer.length - limit);
      if (read < 0) {
        return false;
      }
      limit += read;
    }
    return true;
  }

  private int unitAt(int offset) {
    if (unitBytes == 1) {
      return buffer[offset];
    }
    int high = charset.equals(UTF_16BE) ? 0 : 1;
    return (buffer[offset + high] << Byte.SIZE) | Byte.toUnsignedInt(buffer[offset + 1 - high]);
  }
}
