package io.rutile.client.internal.transfer;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.nio.file.attribute.PosixFilePermission.OWNER_READ;
import static java.nio.file.attribute.PosixFilePermission.OWNER_WRITE;

import com.google.common.base.Utf8;
import io.rutile.client.internal.route.Entry;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * An export's file under a temporary name, so that a file with the final name is always complete.
 * Owned by one thread.
 */
public final class PartialExport implements Closeable {
  /** A summary of the complete lines that an earlier run wrote. */
  public record RecoveredPrefix(long entries, Optional<byte[]> lastKey) {}

  private final Path path;
  private final FileChannel channel;

  /** Opens or creates the file, and locks it against other exports. */
  public PartialExport(Path path) throws IOException {
    this.path = path;
    this.channel = FileChannel.open(path, CREATE, READ, WRITE);
    try {
      if (channel.tryLock() == null) {
        throw new OverlappingFileLockException();
      }
    } catch (OverlappingFileLockException e) {
      channel.close();
      throw new IOException("another export is writing " + path, e);
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /**
   * Copies the permissions of the file that the export will replace, if there is one, so that a
   * private file stays private.
   */
  public void inheritPermissions(Path target) throws IOException {
    PosixFileAttributeView attributes =
        Files.getFileAttributeView(path, PosixFileAttributeView.class);
    if (attributes == null || !Files.exists(target)) {
      return;
    }
    Set<PosixFilePermission> permissions =
        EnumSet.of(
            OWNER_READ, OWNER_WRITE); // The owner needs read and write access to resume the export.
    permissions.addAll(Files.getPosixFilePermissions(target));
    // A file system that gives all files one mode may refuse to set it.
    if (!permissions.equals(attributes.readAttributes().permissions())) {
      attributes.setPermissions(permissions);
    }
  }

  /** Truncates the file before its first torn or corrupt line, and summarizes what remains. */
  public RecoveredPrefix recover() throws IOException {
    LineReader lines = new LineReader(Channels.newInputStream(channel));
    long fileBytes = channel.size();
    long validBytes = 0;
    RecoveredPrefix recovered = new RecoveredPrefix(0, Optional.empty());
    try {
      for (String line = lines.next(); line != null; line = lines.next()) {
        Entry entry = JsonLines.parse(line);
        long end = validBytes + Utf8.encodedLength(line) + 1;
        if (end > fileBytes) {
          break; // The line is torn: its line feed is missing.
        }
        validBytes = end;
        recovered = new RecoveredPrefix(recovered.entries() + 1, Optional.of(entry.key()));
      }
    } catch (IllegalArgumentException e) {
      // The line is corrupt. The export resumes after the preceding line.
    }
    channel.truncate(validBytes).position(validBytes);
    return recovered;
  }

  public void clear() throws IOException {
    channel.truncate(0);
  }

  /** Appends to the file, without buffering. */
  public OutputStream out() {
    return Channels.newOutputStream(channel);
  }

  /** Makes the file durable, and replaces {@code target} with it. */
  public void publish(Path target) throws IOException {
    channel.force(true);
    Files.move(path, target, ATOMIC_MOVE);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
