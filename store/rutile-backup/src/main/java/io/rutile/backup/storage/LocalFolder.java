package io.rutile.backup.storage;

import io.rutile.base.clock.Randoms;
import io.rutile.base.file.Directories;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.ReadOnlyFileSystemException;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A directory that is mounted at the same path on every store. It must already exist, so that a
 * store without the mount does not write its share of a backup to a local disk. An object is
 * written to a temporary file and then renamed.
 */
public final class LocalFolder implements ObjectStorage {
  private static final int SUFFIX_BYTES = 8;
  private static final Pattern TEMP_FILE = Pattern.compile("\\.tmp[0-9a-f]{16}$");

  private final Path root;

  LocalFolder(Path root) {
    this.root = root.toAbsolutePath().normalize();
    requireRoot();
  }

  /** An unmounted or moved root must not look like an empty storage, and must not be recreated. */
  private void requireRoot() {
    if (!Files.isDirectory(root)) {
      throw noDirectory(root);
    }
  }

  private static StorageException noDirectory(Path path) {
    return StorageException.notFound(
        "directory " + path + " does not exist", new NoSuchFileException(path.toString()));
  }

  /** Creates the directory, whose parent must exist. */
  static void create(Path folder) {
    Path root = folder.toAbsolutePath().normalize();
    try {
      createDirectory(root);
    } catch (NoSuchFileException e) {
      throw noDirectory(parent(root));
    } catch (IOException e) {
      throw translate(root.toString(), e);
    }
  }

  private static void createDirectory(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    try {
      Files.createDirectory(directory);
    } catch (FileAlreadyExistsException e) {
      if (!Files.isDirectory(directory)) { // Otherwise another writer has just created it.
        throw new FileSystemException(directory.toString(), null, "Not a directory");
      }
    }
    Directories.force(parent(directory));
  }

  private static Path parent(Path path) {
    return Objects.requireNonNull(path.getParent());
  }

  /** Resolves a name in a directory, and rejects one that would escape it. */
  public static Path resolveInside(Path folder, String name) {
    Path root = folder.toAbsolutePath().normalize();
    try {
      Path path = root.resolve(name).normalize();
      if (!name.isEmpty() && !Path.of(name).isAbsolute() && path.startsWith(root)) {
        return path;
      }
    } catch (InvalidPathException e) {
      throw StorageException.failed(e.toString(), e);
    }
    throw StorageException.invalidPath(name);
  }

  @FunctionalInterface
  private interface FileOperation<T> {
    T run(Path object) throws IOException;
  }

  private <T> T withFile(String name, FileOperation<T> operation) {
    requireRoot();
    try {
      return operation.run(resolveInside(root, name));
    } catch (IOException | UncheckedIOException | ReadOnlyFileSystemException e) {
      throw translate(name, e);
    }
  }

  private static StorageException translate(String name, Exception e) {
    Throwable cause =
        e instanceof UncheckedIOException wrapped ? Objects.requireNonNull(wrapped.getCause()) : e;
    return switch (cause) {
      case NoSuchFileException _ -> StorageException.notFound(name + " does not exist", cause);
      case AccessDeniedException _ -> StorageException.denied(name + ": permission denied", cause);
      case ReadOnlyFileSystemException _ ->
          StorageException.denied(name + ": read-only file system", cause);
      case FileSystemException f when "Read-only file system".equals(f.getReason()) ->
          StorageException.denied(name + ": read-only file system", cause);
      default -> StorageException.failed(name + ": " + cause.getMessage(), cause);
    };
  }

  @Override
  public void write(String name, Path file) {
    withFile(
        name,
        object -> {
          Path tempFile = newTempFile(object);
          try {
            try {
              Files.move(file, tempFile, StandardCopyOption.ATOMIC_MOVE);
            } catch (AtomicMoveNotSupportedException e) {
              Files.copy(file, tempFile);
            }
            return publish(tempFile, object);
          } finally {
            Files.deleteIfExists(tempFile);
          }
        });
  }

  @Override
  public void write(String name, byte[] content) {
    withFile(
        name,
        object -> {
          Path tempFile = newTempFile(object);
          try {
            Files.write(tempFile, content);
            return publish(tempFile, object);
          } finally {
            Files.deleteIfExists(tempFile);
          }
        });
  }

  private void createBelowRoot(Path directory) throws IOException {
    if (directory.getNameCount() > root.getNameCount() && !Files.isDirectory(directory)) {
      createBelowRoot(parent(directory));
      createDirectory(directory);
    }
  }

  private Path newTempFile(Path object) throws IOException {
    createBelowRoot(parent(object));
    byte[] suffix = new byte[SUFFIX_BYTES];
    Randoms.secure().nextBytes(suffix);
    return object.resolveSibling(object.getFileName() + ".tmp" + HexFormat.of().formatHex(suffix));
  }

  private static Path publish(Path tempFile, Path object) throws IOException {
    try (FileChannel channel = FileChannel.open(tempFile, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    Files.move(tempFile, object, StandardCopyOption.ATOMIC_MOVE);
    Directories.force(parent(object));
    return object;
  }

  @Override
  public InputStream read(String name, long offset) {
    return withFile(
        name, object -> Channels.newInputStream(Files.newByteChannel(object).position(offset)));
  }

  @Override
  public byte[] read(String name) {
    return withFile(name, Files::readAllBytes);
  }

  @Override
  public long size(String name) {
    return withFile(name, Files::size);
  }

  @Override
  public boolean exists(String name) {
    return withFile(name, object -> attributes(object) != null);
  }

  /**
   * Returns the file's attributes, or null if it does not exist. Unlike {@link Files#exists}, this
   * does not hide I/O errors.
   */
  private static @Nullable BasicFileAttributes attributes(Path file) throws IOException {
    try {
      return Files.readAttributes(file, BasicFileAttributes.class);
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  @Override
  public List<String> list(String prefix) {
    int slash = prefix.lastIndexOf('/');
    List<String> names =
        withFile(slash < 0 ? "." : prefix.substring(0, slash), this::listRecursively);
    return names.stream()
        .filter(name -> name.startsWith(prefix) && !TEMP_FILE.matcher(name).find())
        .sorted()
        .toList();
  }

  /**
   * Lists files recursively. Follows symbolic links, and skips files that vanish during the walk,
   * such as temporary files.
   */
  private List<String> listRecursively(Path path) throws IOException {
    BasicFileAttributes attributes = attributes(path);
    if (attributes == null) {
      return List.of();
    }
    if (!attributes.isDirectory()) {
      return List.of(root.relativize(path).toString());
    }
    List<String> names = new ArrayList<>();
    try (Stream<Path> children = Files.list(path)) {
      for (Path child : children.toList()) {
        names.addAll(listRecursively(child));
      }
    }
    return names;
  }

  @Override
  public void delete(String name) {
    boolean unused = withFile(name, Files::deleteIfExists);
  }

  @Override
  public void close() {}
}
