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
  private static final String DRAFT_SUFFIX = ".new";

  private AtomicFile() {}

  /** Produces the new contents. */
  @FunctionalInterface
  public interface Contents {
    void writeTo(Path draft) throws IOException;
  }

  /** Creates or replaces the file, durably. */
  public static void replace(Path file, byte[] contents) throws IOException {
    replace(file, draft -> Files.write(draft, contents));
  }

  /** Creates or replaces the file, durably. If that fails, the old one is untouched. */
  public static void replace(Path file, Contents contents) throws IOException {
    Path target = resolve(file);
    Path draft = draftOf(target);
    boolean exists = Files.exists(target);
    try {
      Files.deleteIfExists(draft);
      if (exists) {
        Files.createFile(
            draft,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      }
      contents.writeTo(draft);
      try (FileChannel written = FileChannel.open(draft, StandardOpenOption.WRITE)) {
        if (exists) {
          Files.setPosixFilePermissions(draft, Files.getPosixFilePermissions(target));
        }
        written.force(true);
      }
      Files.move(draft, target, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(draft);
    }
    Directories.force(Objects.requireNonNull(target.getParent()));
  }

  /** Deletes the temporary file left by a crash during {@link #replace}. */
  public static void discardDraft(Path file) throws IOException {
    Files.deleteIfExists(draftOf(resolve(file)));
  }

  /**
   * Follows a symbolic link. Fails for a dangling link, whose target may be on an unmounted disk.
   */
  private static Path resolve(Path file) throws IOException {
    return Files.isSymbolicLink(file) ? file.toRealPath() : file.toAbsolutePath();
  }

  private static Path draftOf(Path target) {
    return target.resolveSibling(target.getFileName() + DRAFT_SUFFIX);
  }
}
