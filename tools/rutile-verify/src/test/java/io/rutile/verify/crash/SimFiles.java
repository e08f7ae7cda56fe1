package io.rutile.verify.crash;

import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * An in-memory file system that can simulate a power loss. Code reaches it through {@link #root}
 * and {@code java.nio.file}, so every write is observed. Owned by: the simulation's thread.
 *
 * <p>It guarantees no more than POSIX does: a file's contents are durable once the file is synced,
 * and its name is durable once its directory is synced. Only directories are durable immediately.
 */
final class SimFiles extends FileSystemProvider {
  /** Sees every change, and may crash the process that makes it. */
  interface Observer {
    void write(Path path, String name, Runnable write);
  }

  private final Observer observer;
  private final Path root = new SimPaths(this).getPath("/");
  private final Set<Path> directories = new TreeSet<>(Set.of(root));
  private final Map<Path, SimFile> names = new TreeMap<>();
  private final Map<Path, SimFile> durableNames = new TreeMap<>();

  SimFiles(Observer observer) {
    this.observer = observer;
  }

  Path root() {
    return root;
  }

  /**
   * Loses the unsynced contents of the files below a directory.
   *
   * @param losesNames whether their unsynced creations, renames and deletions are undone too
   */
  void cutPower(Path directory, boolean losesNames) {
    Map<Path, SimFile> survivors = losesNames ? durableNames : names;
    Map<Path, SimFile> others = losesNames ? names : durableNames;
    others.keySet().removeIf(path -> path.startsWith(directory));
    survivors.forEach((path, file) -> {
      if (path.startsWith(directory)) {
        file.loseUnsynced();
        others.put(path, file);
      }
    });
  }

  @Override
  public FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    if (directories.contains(path)) {
      return new SimChannel(new SimFile(), path, observer, () -> syncNames(path));
    }
    boolean exclusive = options.contains(StandardOpenOption.CREATE_NEW);
    if (exclusive || (options.contains(StandardOpenOption.CREATE) && !names.containsKey(path))) {
      requireCreatable(path);
      observer.write(path, "create", () -> names.put(path, new SimFile()));
    }
    SimFile file = file(path);
    if (options.contains(StandardOpenOption.TRUNCATE_EXISTING) && file.size() > 0) {
      observer.write(path, "truncate", () -> file.truncate(0));
    }
    FileChannel channel = new SimChannel(file, path, observer, file::sync);
    return channel.position(options.contains(StandardOpenOption.APPEND) ? file.size() : 0);
  }

  private void syncNames(Path directory) {
    durableNames.keySet().removeIf(path -> directory.equals(path.getParent()));
    names.forEach((path, file) -> {
      if (directory.equals(path.getParent())) {
        durableNames.put(path, file);
      }
    });
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return newFileChannel(path, options, attributes);
  }

  @Override
  public void createDirectory(Path path, FileAttribute<?>... attributes) throws IOException {
    requireCreatable(path);
    observer.write(path, "mkdir", () -> directories.add(path));
  }

  @Override
  public void createLink(Path link, Path existing) throws IOException {
    SimFile file = file(existing);
    requireCreatable(link);
    observer.write(link, "link", () -> names.put(link, file));
  }

  @Override
  public void move(Path source, Path target, CopyOption... options) throws IOException {
    file(source);
    if (options.length == 0) {
      requireCreatable(target);
    }
    observer.write(target, "rename", () -> names.put(target, names.remove(source)));
  }

  @Override
  public void delete(Path path) throws IOException {
    file(path);
    observer.write(path, "delete", () -> names.remove(path));
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
    checkAccess(directory);
    List<Path> found = new ArrayList<>();
    for (Path path : Stream.concat(directories.stream(), names.keySet().stream()).toList()) {
      if (directory.equals(path.getParent()) && filter.accept(path)) {
        found.add(path);
      }
    }
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return found.iterator();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    if (!directories.contains(path)) {
      file(path);
    }
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    boolean directory = directories.contains(path);
    return SimFile.attributes(type, directory, directory ? 0 : file(path).size());
  }

  @Override
  public <V extends FileAttributeView> V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    return SimFile.attributes(type, directories.contains(path), 0);
  }

  private SimFile file(Path path) throws NoSuchFileException {
    SimFile file = names.get(path);
    if (file == null) {
      throw new NoSuchFileException(path.toString());
    }
    return file;
  }

  private void requireCreatable(Path path) throws IOException {
    if (names.containsKey(path) || directories.contains(path)) {
      throw new FileAlreadyExistsException(path.toString());
    }
    if (!directories.contains(path.getParent())) {
      throw new NoSuchFileException(path.toString());
    }
  }

  @Override
  public String getScheme() {
    return "sim";
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> environment) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Path getPath(URI uri) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void copy(Path source, Path target, CopyOption... options) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean isSameFile(Path one, Path other) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean isHidden(Path path) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileStore getFileStore(Path path) {
    throw new UnsupportedOperationException();
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String attributes, LinkOption... options) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void setAttribute(Path path, String attribute, Object value, LinkOption... options) {
    throw new UnsupportedOperationException();
  }
}
