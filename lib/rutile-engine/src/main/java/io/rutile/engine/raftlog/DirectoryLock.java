package io.rutile.engine.raftlog;

import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * An exclusive lock on a directory, effective both across processes and within this one.
 *
 * <p>A process loses its lock on a file as soon as it closes any descriptor of that file. So the
 * directories that this process holds are tracked in a set, and their lock files are not reopened.
 */
public final class DirectoryLock implements AutoCloseable {
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private final Path directory;
  private final FileChannel file;

  private DirectoryLock(Path directory, FileChannel file) {
    this.directory = directory;
    this.file = file;
  }

  /**
   * Locks an existing directory until {@link #close}.
   *
   * @throws EngineException of kind LOCKED if it is already locked
   */
  public static DirectoryLock acquire(Path path) throws IOException {
    Path directory = path.toRealPath();
    if (!HELD.add(directory)) {
      throw inUse(path, "this");
    }
    FileChannel file = null;
    FileLock lock = null;
    try {
      file =
          FileChannel.open(
              path.resolve("LOCK"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      lock = file.tryLock();
    } finally {
      if (lock == null) {
        if (file != null) {
          file.close();
        }
        HELD.remove(directory);
      }
    }
    if (lock == null) {
      throw inUse(path, "another");
    }
    return new DirectoryLock(directory, file);
  }

  private static EngineException inUse(Path path, String holder) {
    return new EngineException(
        EngineException.Kind.LOCKED, path + ": the raft log is in use by " + holder + " process");
  }

  @Override
  public void close() throws IOException {
    file.close();
    HELD.remove(directory);
  }
}
