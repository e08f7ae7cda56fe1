package io.rutile.base.file;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.ErrorCodes;
import io.rutile.base.error.RutileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the directory for temporary files. RocksDB, zstd, Netty and async-profiler all unpack a
 * native library before they load it, but hardened hosts mount {@code /tmp} with {@code noexec},
 * and containers often have a read-only root. The first usable directory of these is chosen: {@code
 * java.io.tmpdir}, {@code $TMPDIR}, the server's data directory, {@code /var/tmp}, the user's home.
 *
 * <p>Thread-safe.
 */
public final class TempDirectory {
  /**
   * The properties that tell zstd-jni, Netty and async-profiler where to unpack. RocksDB takes an
   * argument instead.
   */
  private static final List<String> LIBRARY_PROPERTIES =
      List.of("ZstdTempFolder", "io.netty.native.workdir", "one.profiler.extractPath");

  private static volatile @Nullable String dataDirectory;

  private TempDirectory() {}

  /** No candidate directory can be used. The message says which were tried and what to do. */
  public static final class UnusableException extends RutileException {
    private UnusableException(String requirement, List<Path> tried) {
      super(
          ErrorCodes.SERVER_IO,
          ErrorCategory.CALLER,
          "no temporary directory is "
              + requirement
              + " (tried "
              + tried
              + "): set TMPDIR to one that is");
    }
  }

  /** Adds a server's data directory to the candidates, then calls {@link #configureLibraries()}. */
  public static void configureLibraries(Path existingDataDirectory) {
    dataDirectory = existingDataDirectory.toAbsolutePath().toString();
    configureLibraries();
  }

  /**
   * Redirects the libraries that unpack native code if the default directory does not suit them.
   * Call it before their first use. A directory that the user has set for a library is kept.
   */
  public static void configureLibraries() {
    List<Path> candidates = candidates();
    firstExecutable(candidates)
        .filter(usable -> !usable.equals(candidates.getFirst()))
        .ifPresent(usable -> LIBRARY_PROPERTIES.forEach(name -> redirect(name, usable)));
  }

  private static void redirect(String property, Path directory) {
    String current = System.getProperty(property);
    if (current == null || !Files.isDirectory(Path.of(current))) {
      System.setProperty(property, directory.toString());
    }
  }

  /**
   * Creates a private directory, which the caller deletes.
   *
   * @throws UnusableException if no candidate is writable
   */
  public static Path create(String prefix) {
    List<Path> candidates = candidates();
    return candidates.stream()
        .flatMap(parent -> tryCreate(parent, prefix).stream())
        .findFirst()
        .orElseThrow(() -> new UnusableException("writable", candidates));
  }

  /**
   * Creates a private directory from which native code can be loaded, which the caller deletes.
   *
   * @throws UnusableException if every candidate is read-only or mounted {@code noexec}
   */
  public static Path createExecutable(String prefix) {
    return createExecutable(prefix, candidates());
  }

  static Path createExecutable(String prefix, List<Path> candidates) {
    return firstExecutable(candidates)
        .flatMap(parent -> tryCreate(parent, prefix))
        .orElseThrow(
            () -> new UnusableException("writable and mounted without noexec", candidates));
  }

  private static List<Path> candidates() {
    return Stream.of(
            System.getProperty("java.io.tmpdir"),
            System.getenv("TMPDIR"),
            dataDirectory,
            "/var/tmp",
            System.getProperty("user.home"))
        .filter(Objects::nonNull)
        .filter(name -> !name.isEmpty())
        .map(name -> Path.of(name).toAbsolutePath())
        .distinct()
        .toList();
  }

  private static Optional<Path> firstExecutable(List<Path> candidates) {
    return candidates.stream().filter(TempDirectory::allowsExecution).findFirst();
  }

  /** On a {@code noexec} mount, access(2) denies execution whatever the file's mode says. */
  private static boolean allowsExecution(Path directory) {
    try {
      Path probe = Files.createTempFile(directory, ".rutile-probe", null);
      try {
        return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
      } finally {
        Files.delete(probe);
      }
    } catch (IOException e) {
      return false;
    }
  }

  private static Optional<Path> tryCreate(Path parent, String prefix) {
    try {
      return Optional.of(Files.createTempDirectory(parent, prefix));
    } catch (IOException e) {
      return Optional.empty();
    }
  }
}
