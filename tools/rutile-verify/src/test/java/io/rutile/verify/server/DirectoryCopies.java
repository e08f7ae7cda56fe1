package io.rutile.verify.server;

import io.rutile.base.file.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Copies the data directories of stopped servers. */
final class DirectoryCopies {
  private DirectoryCopies() {}

  /** Replaces {@code target} with a copy of {@code source}. */
  static void replace(Path source, Path target) throws IOException {
    if (Files.exists(target)) {
      Directories.delete(target);
    }
    Files.createDirectories(target.getParent());
    try (Stream<Path> files = Files.walk(source)) {
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(source.relativize(file).toString()));
      }
    }
  }
}
