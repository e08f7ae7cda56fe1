package io.rutile.backup.storage;

import java.io.IOException;
import java.io.InputStream;

/**
 * Limits another stream to its first bytes. Closing this stream closes the underlying one. Owned by
 * one thread.
 */
class LimitedInputStream extends InputStream {
  private final InputStream in;
  private long remaining;

  LimitedInputStream(InputStream in, long limit) {
    this.in = in;
    this.remaining = limit;
  }

  @Override
  public int read() throws IOException {
    int next = remaining == 0 ? -1 : in.read();
    if (next >= 0) {
      remaining--;
    }
    return next;
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    if (remaining == 0) {
      return length == 0 ? 0 : -1;
    }
    int read = in.read(buffer, offset, (int) Math.min(length, remaining));
    remaining -= Math.max(read, 0);
    return read;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
