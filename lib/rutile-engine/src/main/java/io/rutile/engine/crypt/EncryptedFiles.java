package io.rutile.engine.crypt;

import io.rutile.base.file.IncrementalSync;
import io.rutile.engine.api.DataFiles;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** Reads and writes files in the engine's encrypted format. Thread-safe; its streams are not. */
public final class EncryptedFiles implements DataFiles {
  private final FileKeys keys;

  public EncryptedFiles(FileKeys keys) {
    this.keys = keys;
  }

  @Override
  public InputStream read(Path file) throws IOException {
    InputStream in = Files.newInputStream(file);
    try {
      return new DecryptingStream(in, keys.cipher(in.readNBytes(EncryptionHeader.BYTES)));
    } catch (RuntimeException | IOException e) {
      in.close();
      throw e;
    }
  }

  @Override
  public OutputStream write(Path file) throws IOException {
    byte[] header = keys.newHeader();
    OutputStream out = IncrementalSync.newOutputStream(file);
    try {
      out.write(header);
      return new EncryptingStream(out, keys.cipher(header));
    } catch (RuntimeException | IOException e) {
      out.close();
      throw e;
    }
  }

  @Override
  public long size(Path file) throws IOException {
    long size = Files.size(file) - EncryptionHeader.BYTES;
    if (size < 0) {
      throw new EOFException(file + " is too short for an encrypted file");
    }
    return size;
  }

  private static final class DecryptingStream extends FilterInputStream {
    private final FileCipher cipher;
    private long position = EncryptionHeader.BYTES;

    DecryptingStream(InputStream in, FileCipher cipher) {
      super(in);
      this.cipher = cipher;
    }

    @Override
    public int read() throws IOException {
      byte[] single = new byte[1];
      return read(single, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(single[0]);
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
      int read = in.read(buffer, offset, length);
      if (read > 0) {
        cipher.apply(position, buffer, offset, read);
        position += read;
      }
      return read;
    }

    @Override
    public long skip(long bytes) throws IOException {
      long skipped = in.skip(bytes);
      position += skipped;
      return skipped;
    }

    @Override
    public boolean markSupported() {
      return false;
    }
  }

  private static final class EncryptingStream extends FilterOutputStream {
    private final FileCipher cipher;
    private long position = EncryptionHeader.BYTES;

    EncryptingStream(OutputStream out, FileCipher cipher) {
      super(out);
      this.cipher = cipher;
    }

    @Override
    public void write(int b) throws IOException {
      write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] buffer, int offset, int length) throws IOException {
      byte[] bytes = Arrays.copyOfRange(buffer, offset, offset + length);
      cipher.apply(position, bytes, 0, length);
      out.write(bytes);
      position += length;
    }
  }
}
