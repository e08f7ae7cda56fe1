package io.rutile.engine.raftlog;

import io.rutile.engine.crypt.FileCipher;
import io.rutile.engine.crypt.FileKeys;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * A file for positional reads and writes by several threads that survives an interrupt of any of
 * them. A {@link FileChannel} closes itself, for everybody, when one of its users is interrupted;
 * here such a user reopens it and does its work again, and finds the interrupt pending afterwards.
 *
 * <p>Where the store has {@link FileKeys}, what is written is encrypted; positions are those of the
 * contents all the same.
 */
final class SegmentFile implements Closeable {
  private interface Work {
    void on(FileChannel channel) throws IOException;
  }

  private final Path path;
  private volatile FileChannel channel;
  private final @Nullable FileCipher cipher;
  private final long start;
  private boolean closed;

  private SegmentFile(
      Path path, FileChannel channel, @Nullable FileKeys keys, byte @Nullable [] prefix) {
    this.path = path;
    this.channel = channel;
    this.cipher = keys == null || prefix == null ? null : keys.cipher(prefix);
    this.start = prefix == null ? 0 : prefix.length;
  }

  /** Opens a file that is there for reading and writing. */
  static SegmentFile open(Path path, @Nullable FileKeys keys) throws IOException {
    FileChannel channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      byte[] prefix = null;
      if (keys != null) {
        prefix = new byte[FileKeys.PREFIX_BYTES];
        fill(channel, prefix, 0);
      }
      return new SegmentFile(path, channel, keys, prefix);
    } catch (RuntimeException | IOException e) {
      channel.close();
      throw e;
    }
  }

  /**
   * Opens a file that gets new contents, making it if there is none. What is in it stays, but is
   * not to be read: under another key it means nothing.
   */
  static SegmentFile begin(Path path, @Nullable FileKeys keys) throws IOException {
    FileChannel channel =
        FileChannel.open(
            path, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
    try {
      byte[] prefix = keys == null ? null : keys.newPrefix();
      if (prefix != null) {
        put(channel, ByteBuffer.wrap(prefix), 0);
      }
      return new SegmentFile(path, channel, keys, prefix);
    } catch (RuntimeException | IOException e) {
      channel.close();
      throw e;
    }
  }

  boolean isEncrypted() {
    return cipher != null;
  }

  long size() throws IOException {
    long[] size = new long[1];
    uninterrupted(open -> size[0] = open.size());
    return size[0] - start;
  }

  /** Fills the whole array from that position. */
  void read(byte[] into, long position) throws IOException {
    uninterrupted(open -> fill(open, into, start + position));
    if (cipher != null) {
      cipher.apply(start + position, into, 0, into.length);
    }
  }

  private static void fill(FileChannel channel, byte[] into, long position) throws IOException {
    ByteBuffer buffer = ByteBuffer.wrap(into);
    while (buffer.hasRemaining()) {
      if (channel.read(buffer, position + buffer.position()) < 0) {
        throw new EOFException("unexpected end of file before offset " + (position + into.length));
      }
    }
  }

  /** Writes all that remains in the buffer, whose position is undefined afterwards. */
  void write(ByteBuffer from, long position) throws IOException {
    ByteBuffer bytes = cipher == null ? from : encrypted(cipher, from, start + position);
    int first = bytes.position();
    uninterrupted(open -> {
      bytes.position(first);
      put(open, bytes, start + position);
    });
  }

  private static void put(FileChannel channel, ByteBuffer from, long position) throws IOException {
    int first = from.position();
    while (from.hasRemaining()) {
      channel.write(from, position + from.position() - first);
    }
  }

  private static ByteBuffer encrypted(FileCipher cipher, ByteBuffer from, long position) {
    byte[] bytes = new byte[from.remaining()];
    from.get(bytes);
    cipher.apply(position, bytes, 0, bytes.length);
    return ByteBuffer.wrap(bytes);
  }

  /** Makes the contents durable, by fdatasync. */
  void force() throws IOException {
    uninterrupted(open -> open.force(false));
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    channel.close();
  }

  private void uninterrupted(Work work) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        FileChannel open = channel;
        try {
          work.on(open);
          return;
        } catch (ClosedByInterruptException e) {
          interrupted |= Thread.interrupted();
          reopen(open);
        } catch (ClosedChannelException e) {
          reopen(open);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private synchronized void reopen(FileChannel seen) throws IOException {
    if (closed) {
      throw new ClosedChannelException();
    }
    if (channel == seen) {
      channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }
  }
}
