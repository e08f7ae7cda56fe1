package io.rutile.base.file;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/**
 * Replaces a file so that a crash leaves either the old contents or the new. The file keeps its
 * permissions. If it is a symbolic link, the link stays and its target is replaced.
 */
public final class AtomicFile {
  private static final String TEMP_SUFFIX = ".new";

  private AtomicFile() {}

  @FunctionalInterface
  public interface Contents {
    void writeTo(Path tempFile) throws IOException;
  }

  /** Creates or replaces the file, durably. */
  public static void replace(Path file, byte[] contents) throws IOException {
    replace(file, tempFile -> Files.write(tempFile, contents));
  }

  /**
   * Creates or replaces the file, durably. If writing the contents fails, the old one is untouched.
   */
  public static void replace(Path file, Contents contents) throws IOException {
    Path target = resolve(file);
    Path tempFile = tempFileOf(target);
    boolean exists = Files.exists(target);
    try {
      Files.deleteIfExists(tempFile);
      if (exists) {
        Files.createFile(
            tempFile,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      }
      contents.writeTo(tempFile);
      try (FileChannel channel = FileChannel.open(tempFile, StandardOpenOption.WRITE)) {
        if (exists) {
          Files.setPosixFilePermissions(tempFile, Files.getPosixFilePermissions(target));
        }
        channel.force(true);
      }
      Files.move(tempFile, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(tempFile);
    }
    Directories.force(Objects.requireNonNull(target.getParent()));
  }

  /** Deletes the temporary file left by a crash during {@link #replace}. */
  public static void deleteTempFile(Path file) throws IOException {
    Files.deleteIfExists(tempFileOf(resolve(file)));
  }

  /**
   * Follows a symbolic link. Fails for a dangling link, whose target may be on an unmounted disk.
   */
  private static Path resolve(Path file) throws IOException {
    return Files.isSymbolicLink(file) ? file.toRealPath() : file.toAbsolutePath();
  }

  private static Path tempFileOf(Path target) {
    return target.resolveSibling(target.getFileName() + TEMP_SUFFIX);
  }
}
