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
  private static final int MARK_BYTES = 8;
  private static final Pattern DRAFT = Pattern.compile("\\.tmp[0-9a-f]{16}$");

  private final Path root;

  LocalFolder(Path root) {
    this.root = root.toAbsolutePath().normalize();
    requireRoot();
  }

  /**
   * An unmounted or moved root directory must not look like an empty storage, and must not be
   * recreated.
   */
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
      throw translated(root.toString(), e);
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
  public static Path inside(Path folder, String name) {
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

  /** A file operation that may fail. */
  @FunctionalInterface
  private interface Work<T> {
    T run(Path object) throws IOException;
  }

  private <T> T with(String name, Work<T> work) {
    requireRoot();
    try {
      return work.run(inside(root, name));
    } catch (IOException | UncheckedIOException | ReadOnlyFileSystemException e) {
      throw translated(name, e);
    }
  }

  private static StorageException translated(String name, Exception e) {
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
    with(
        name,
        object -> {
          Path draft = draft(object);
          try {
            try {
              Files.move(file, draft, StandardCopyOption.ATOMIC_MOVE);
            } catch (AtomicMoveNotSupportedException e) {
              Files.copy(file, draft);
            }
            return publish(draft, object);
          } finally {
            Files.deleteIfExists(draft);
          }
        });
  }

  @Override
  public void write(String name, byte[] content) {
    with(
        name,
        object -> {
          Path draft = draft(object);
          try {
            Files.write(draft, content);
            return publish(draft, object);
          } finally {
            Files.deleteIfExists(draft);
          }
        });
  }

  private void createBelowRoot(Path directory) throws IOException {
    if (directory.getNameCount() > root.getNameCount() && !Files.isDirectory(directory)) {
      createBelowRoot(parent(directory));
      createDirectory(directory);
    }
  }

  private Path draft(Path object) throws IOException {
    createBelowRoot(parent(object));
    byte[] mark = new byte[MARK_BYTES];
    Randoms.secure().nextBytes(mark);
    return object.resolveSibling(object.getFileName() + ".tmp" + HexFormat.of().formatHex(mark));
  }

  private static Path publish(Path draft, Path object) throws IOException {
    try (FileChannel channel = FileChannel.open(draft, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    Files.move(draft, object, StandardCopyOption.ATOMIC_MOVE);
    Directories.force(parent(object));
    return object;
  }

  @Override
  public InputStream read(String name, long offset) {
    return with(
        name, object -> Channels.newInputStream(Files.newByteChannel(object).position(offset)));
  }

  @Override
  public byte[] read(String name) {
    return with(name, Files::readAllBytes);
  }

  @Override
  public long size(String name) {
    return with(name, Files::size);
  }

  @Override
  public boolean exists(String name) {
    return with(name, object -> attributes(object) != null);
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
    List<String> names = with(slash < 0 ? "." : prefix.substring(0, slash), this::namesBelow);
    return names.stream()
        .filter(name -> name.startsWith(prefix) && !DRAFT.matcher(name).find())
        .sorted()
        .toList();
  }

  /**
   * Lists files recursively. Follows symbolic links, and skips files that vanish during the walk,
   * such as temporary files.
   */
  private List<String> namesBelow(Path path) throws IOException {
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
        names.addAll(namesBelow(child));
      }
    }
    return names;
  }

  @Override
  public void delete(String name) {
    boolean unused = with(name, Files::deleteIfExists);
  }

  @Override
  public void close() {}
}
