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
 * The distribution's classes, loaded and verified once a build, in a file that the JVMs of all
 * servers under test map: a start takes half the processor time with it. Safe for use by any
 * thread, and by several processes.
 *
 * <p>It leaves out the profiles of hot code that {@code bin/train-start} writes for users: a load
 * that finds these takes longer than the tests gain.
 */
final class ClassArchive {
  private ClassArchive() {}

  /** The options with which a JVM uses the archive of {@code distribution}. */
  static synchronized String options(Path distribution) {
    if (Files.exists(distribution.resolve("lib/start.aot"))) {
      return ""; // The launcher uses that one, and Java takes only one.
    }
    Path archive = distribution.resolveSibling("classes.jsa");
    try (FileChannel channel =
        FileChannel.open(
            distribution.resolveSibling("classes.lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
      if (isOlder(archive, distribution.resolve("lib"))) {
        // The lock lasts until the channel is closed.
        if (channel.tryLock() == null) {
          return ""; // Another JVM is writing it, which takes longer than a start without it.
        }
        make(archive);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return "-XX:SharedArchiveFile=" + relative(archive) + " -Xlog:aot*=off -Xlog:cds*=off";
  }

  /** The launcher splits options at spaces, which the path of a checkout may have. */
  private static Path relative(Path file) {
    return Path.of("").toAbsolutePath().relativize(file);
  }

  /** Whether a jar is newer than the archive, or there is none. */
  private static boolean isOlder(Path archive, Path jars) {
    long made = archive.toFile().lastModified();
    File[] files = jars.toFile().listFiles();
    if (files == null) {
      throw new IllegalStateException("the distribution is not built: " + jars);
    }
    for (File jar : files) {
      if (jar.lastModified() > made) {
        return true;
      }
    }
    return false;
  }

  /** Java writes the archive when a server that has served ends. */
  private static void make(Path archive) throws IOException {
    Path written = archive.resolveSibling("classes.new");
    Map<String, String> options =
        Map.of(
            RutileProcess.JAVA_OPTIONS,
            "-XX:ArchiveClassesAtExit=" + relative(written) + " -Xlog:cds*=off");
    try (Playground playground = Playground.start(Files.createTempDirectory("classes"), options)) {
      playground.process().stop(Duration.ofMinutes(3)); // writing the archive takes a while
    }
    Files.move(written, archive, StandardCopyOption.REPLACE_EXISTING);
  }
}
