package io.rutile.meta;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.file.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * A file that holds one protobuf message: 8 bytes of magic, a CRC32C, then the message. It is
 * replaced atomically, by syncing a temporary file and renaming it.
 */
public final class MessageFile<M extends MessageLite> {
  /** The magic of the state machine's snapshot. */
  public static final long SNAPSHOT_MAGIC = 0x52_55_54_50_44_53_30_31L; // RUTPDS01

  /** The magic of a member's identity file. */
  public static final long IDENTITY_MAGIC = 0x52_55_54_50_44_49_30_31L; // RUTPDI01

  /** The magic of the state taken over from another PD. */
  public static final long TAKEOVER_MAGIC = 0x52_55_54_50_44_54_30_31L; // RUTPDT01

  private static final int HEADER_BYTES = Long.BYTES + Integer.BYTES;

  private final Path file;
  private final long magic;
  private final Parser<M> parser;

  public MessageFile(Path file, long magic, Parser<M> parser) {
    this.file = file;
    this.magic = magic;
    this.parser = parser;
  }

  /**
   * Returns the message, or null if the file does not exist.
   *
   * @throws CorruptionException if the file is corrupt
   */
  public @Nullable M load() {
    if (!Directories.mayExist(file)) {
      return null;
    }
    verify();
    try (InputStream in = Files.newInputStream(file)) {
      in.skipNBytes(HEADER_BYTES);
      return parser.parseFrom(in);
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          "PD:etcd:ErrSnapshotCorrupt", file + " is not a valid protobuf message", e);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  /** Checks the header and checksum, without holding the file in memory. */
  void verify() {
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
      if (header.remaining() < HEADER_BYTES || header.getLong() != magic) {
        throw corrupt("has an unknown file type or version");
      }
      CRC32C crc = new CRC32C();
      in.transferTo(new CheckedOutputStream(OutputStream.nullOutputStream(), crc));
      if ((int) crc.getValue() != header.getInt()) {
        throw corrupt("checksum mismatch");
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + file, e);
    }
  }

  private CorruptionException corrupt(String problem) {
    return new CorruptionException("PD:etcd:ErrSnapshotCorrupt", file + " " + problem);
  }

  public void save(M message) {
    Path replacement = file.resolveSibling(file.getFileName() + ".new");
    try {
      try (FileChannel out =
          FileChannel.open(
              replacement,
              StandardOpenOption.CREATE,
              StandardOpenOption.TRUNCATE_EXISTING,
              StandardOpenOption.WRITE)) {
        write(out, message);
        out.force(true);
      }
      replaceWith(replacement);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }

  /** Durably renames a synced file over this one. */
  void replaceWith(Path replacement) throws IOException {
    Files.move(
        replacement, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    Directories.force(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }

  /** Streams the message, which can be a large share of the heap, and then fills in the header. */
  private void write(FileChannel out, M message) throws IOException {
    CRC32C crc = new CRC32C();
    out.position(HEADER_BYTES);
    message.writeTo(new CheckedOutputStream(Channels.newOutputStream(out), crc));
    ByteBuffer header =
        ByteBuffer.allocate(HEADER_BYTES).putLong(magic).putInt((int) crc.getValue()).flip();
    while (header.hasRemaining()) {
      out.write(header, header.position());
    }
  }

  /** Extracts the encoded message from the contents of a file. Returns null if they are corrupt. */
  public static @Nullable ByteString body(byte[] contents) {
    if (contents.length < HEADER_BYTES) {
      return null;
    }
    int length = contents.length - HEADER_BYTES;
    CRC32C crc = new CRC32C();
    crc.update(contents, HEADER_BYTES, length);
    return (int) crc.getValue() == ByteBuffer.wrap(contents).getInt(Long.BYTES)
        ? UnsafeByteOperations.unsafeWrap(contents, HEADER_BYTES, length)
        : null;
  }
}
