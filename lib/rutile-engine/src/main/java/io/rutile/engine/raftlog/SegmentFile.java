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
 * A file for concurrent positional reads and writes that survives interrupts. A {@link FileChannel}
 * closes for all its users when one of them is interrupted. Here the thread reopens it and retries,
 * and its interrupt flag is restored afterwards.
 *
 * <p>If the store has {@link FileKeys}, the contents are encrypted. Positions exclude the
 * encryption header.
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

  /** Opens an existing file for reading and writing. */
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
   * Opens or creates a file for new contents. Any old contents remain but must not be read: if
   * encrypted, they are garbage under the new header.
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

  /** Syncs the contents with fdatasync. */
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
