package io.rutile.server.node;

import io.rutile.base.file.Directories;
import io.rutile.base.file.MarkFile;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.EngineDirectory;
import io.rutile.server.config.TikvConfig;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.spi.FileSystemProvider;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Moves the files of a corrupt store aside. They go into a subdirectory of their current directory,
 * because that directory may be the root of a disk. Nothing is deleted. Stateless.
 */
final class CorruptFiles {
  private static final String DIRECTORY = "corrupt";

  private CorruptFiles() {}

  /** Returns the directory to which the engine's corrupt files are moved. */
  static Path engineDir(TikvConfig config) {
    return config.engineDir().resolve(DIRECTORY);
  }

  static Path raftLogDir(TikvConfig config) {
    return config.raftLogDir().resolve(DIRECTORY);
  }

  /** Returns why the store must not be rebuilt, if files of an earlier rebuild still exist. */
  static Optional<String> reasonNotToRebuild(TikvConfig config) {
    if (!EngineDirectory.exists(engineDir(config))) {
      return Optional.empty();
    }
    return Optional.of(
        "it was rebuilt before. Check the disk, then delete "
            + engineDir(config)
            + " and "
            + raftLogDir(config));
  }

  /** Fails on a dangling link or a wrong permission, which can look like corruption. */
  static void requireAccess(TikvConfig config) throws IOException {
    for (Path directory : List.of(config.engineDir(), config.raftLogDir())) {
      FileSystemProvider system = directory.getFileSystem().provider();
      system.checkAccess(directory, AccessMode.WRITE);
      try (Stream<Path> files = Files.list(directory)) {
        for (Path file : files.toList()) {
          String name = file.getFileName().toString();
          if (isEngineFile(name) || SegmentRaftLog.isEncryptable(name)) {
            system.checkAccess(file, AccessMode.READ);
          }
        }
      }
    }
  }

  /**
   * Moves the MANIFEST first and CURRENT last, so that after a crash in between the store is still
   * corrupt and is rebuilt again.
   */
  static void moveAside(TikvConfig config) throws IOException {
    Path engine = config.engineDir();
    move(engine, name -> name.startsWith("MANIFEST-"));
    move(
        config.raftLogDir(),
        name -> SegmentRaftLog.isEncryptable(name) || name.equals(MarkFile.NAME));
    move(engine, name -> !name.equals(EngineDirectory.CURRENT) && isEngineFile(name));
    move(engine, EngineDirectory.CURRENT::equals);
  }

  /** Whether the file is the engine's. That includes its log, which describes the corruption. */
  private static boolean isEngineFile(String name) {
    return EngineDirectory.isEncryptable(name)
        || name.startsWith("LOG")
        || name.equals(MarkFile.NAME)
        || name.equals(EngineDirectory.WAL_MARK);
  }

  private static void move(Path directory, Predicate<String> names) throws IOException {
    Path target = Files.createDirectories(directory.resolve(DIRECTORY));
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(file -> names.test(file.getFileName().toString())).toList()) {
        Path destination = target.resolve(file.getFileName());
        for (int copy = 1; Files.exists(destination); copy++) {
          destination = target.resolve(file.getFileName() + "." + copy);
        }
        Files.move(file, destination);
      }
    }
    Directories.force(target);
    Directories.force(directory);
  }
}
