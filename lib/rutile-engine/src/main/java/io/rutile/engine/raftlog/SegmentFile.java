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
  private interface ChannelOperation {
    void run(FileChannel channel) throws IOException;
  }

  private final Path path;
  private volatile FileChannel channel;
  private final @Nullable FileCipher cipher;
  private final long headerBytes;
  private boolean closed;

  private SegmentFile(
      Path path, FileChannel channel, @Nullable FileKeys keys, byte @Nullable [] header) {
    this.path = path;
    this.channel = channel;
    this.cipher = keys == null || header == null ? null : keys.cipher(header);
    this.headerBytes = header == null ? 0 : header.length;
  }

  static SegmentFile open(Path path, @Nullable FileKeys keys) throws IOException {
    FileChannel channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      byte[] header = null;
      if (keys != null) {
        header = new byte[FileKeys.HEADER_BYTES];
        readFully(channel, header, 0);
      }
      return new SegmentFile(path, channel, keys, header);
    } catch (RuntimeException | IOException e) {
      channel.close();
      throw e;
    }
  }

  /**
   * Opens or creates a file for new contents. Any old contents remain but must not be read: if
   * encrypted, they are garbage under the new header.
   */
  static SegmentFile create(Path path, @Nullable FileKeys keys) throws IOException {
    FileChannel channel =
        FileChannel.open(
            path, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
    try {
      byte[] header = keys == null ? null : keys.newHeader();
      if (header != null) {
        writeFully(channel, ByteBuffer.wrap(header), 0);
      }
      return new SegmentFile(path, channel, keys, header);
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
    runUninterruptibly(fileChannel -> size[0] = fileChannel.size());
    return size[0] - headerBytes;
  }

  /** Fills the whole array from that position. */
  void read(byte[] dest, long position) throws IOException {
    runUninterruptibly(fileChannel -> readFully(fileChannel, dest, headerBytes + position));
    if (cipher != null) {
      cipher.apply(headerBytes + position, dest, 0, dest.length);
    }
  }

  private static void readFully(FileChannel channel, byte[] dest, long position)
      throws IOException {
    ByteBuffer buffer = ByteBuffer.wrap(dest);
    while (buffer.hasRemaining()) {
      if (channel.read(buffer, position + buffer.position()) < 0) {
        throw new EOFException("unexpected end of file before offset " + (position + dest.length));
      }
    }
  }

  /** Writes all that remains in the buffer, whose position is undefined afterwards. */
  void write(ByteBuffer source, long position) throws IOException {
    ByteBuffer bytes = cipher == null ? source : encrypt(cipher, source, headerBytes + position);
    int first = bytes.position();
    runUninterruptibly(fileChannel -> {
      bytes.position(first);
      writeFully(fileChannel, bytes, headerBytes + position);
    });
  }

  private static void writeFully(FileChannel channel, ByteBuffer source, long position)
      throws IOException {
    int first = source.position();
    while (source.hasRemaining()) {
      channel.write(source, position + source.position() - first);
    }
  }

  private static ByteBuffer encrypt(FileCipher cipher, ByteBuffer source, long position) {
    byte[] bytes = new byte[source.remaining()];
    source.get(bytes);
    cipher.apply(position, bytes, 0, bytes.length);
    return ByteBuffer.wrap(bytes);
  }

  /** Syncs the contents with fdatasync. */
  void force() throws IOException {
    runUninterruptibly(fileChannel -> fileChannel.force(false));
  }

  @Override
  public synchronized void close() throws IOException {
    closed = true;
    channel.close();
  }

  private void runUninterruptibly(ChannelOperation operation) throws IOException {
    boolean interrupted = false;
    try {
      while (true) {
        FileChannel fileChannel = channel;
        try {
          operation.run(fileChannel);
          return;
        } catch (ClosedByInterruptException e) {
          interrupted |= Thread.interrupted();
          reopen(fileChannel);
        } catch (ClosedChannelException e) {
          reopen(fileChannel);
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private synchronized void reopen(FileChannel closedChannel) throws IOException {
    if (closed) {
      throw new ClosedChannelException();
    }
    if (channel == closedChannel) {
      channel = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }
  }
}
