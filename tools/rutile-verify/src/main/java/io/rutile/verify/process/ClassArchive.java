package io.rutile.verify.process;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;

/**
 * A CDS archive of the distribution's classes, created once per build and mapped by every server
 * under test. It halves the CPU time of startup. Safe for concurrent threads and processes.
 *
 * <p>It omits the method profiles that {@code bin/train-start} writes for users, because the
 * training load takes longer than the tests would save.
 */
final class ClassArchive {
  private ClassArchive() {}

  /** Returns the JVM options that select the archive of {@code distribution}. */
  static synchronized String options(Path distribution) {
    if (Files.exists(distribution.resolve("lib/start.aot"))) {
      return ""; // The launcher uses the AOT cache, and the JVM accepts only one archive.
    }
    Path archive = distribution.resolveSibling("classes.jsa");
    try (FileChannel channel =
        FileChannel.open(
            distribution.resolveSibling("classes.lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
      if (isOutdated(archive, distribution.resolve("lib"))) {
        // The lock lasts until the channel is closed.
        if (channel.tryLock() == null) {
          // Another JVM is writing the archive. Starting without it is faster than waiting.
          return "";
        }
        create(archive);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return "-XX:SharedArchiveFile=" + relative(archive) + " -Xlog:aot*=off -Xlog:cds*=off";
  }

  /**
   * Returns the path relative to the working directory. The launcher splits options at spaces, and
   * the absolute path of a checkout may contain spaces.
   */
  private static Path relative(Path file) {
    return Path.of("").toAbsolutePath().relativize(file);
  }

  /** Whether the archive is missing or older than a jar. */
  private static boolean isOutdated(Path archive, Path jars) {
    long archiveMillis = archive.toFile().lastModified();
    File[] files = jars.toFile().listFiles();
    if (files == null) {
      throw new IllegalStateException("the distribution is not built: " + jars);
    }
    for (File jar : files) {
      if (jar.lastModified() > archiveMillis) {
        return true;
      }
    }
    return false;
  }

  /** Runs a playground, whose JVM writes the archive at exit. */
  private static void create(Path archive) throws IOException {
    Path tempArchive = archive.resolveSibling("classes.new");
    Map<String, String> options =
        Map.of(
            RutileProcess.JAVA_OPTIONS,
            "-XX:ArchiveClassesAtExit="
                + relative(tempArchive)
                + " -Xlog:cds*=off"
                + RutileProcess.compilerOptions());
    try (Playground playground = Playground.start(Files.createTempDirectory("classes"), options)) {
      playground.process().stop(Duration.ofMinutes(3)); // Writing the archive takes a while.
    }
    Files.move(tempArchive, archive, StandardCopyOption.REPLACE_EXISTING);
  }
}
