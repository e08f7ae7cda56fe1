package io.rutile.profiler;

import java.nio.file.Path;

/**
 * The directory for the profiler's temporary files. It is the one that async-profiler unpacks its
 * native library into, so that a single setting moves everything off a read-only or {@code noexec}
 * temporary directory.
 */
final class WorkDirectory {
  private static final String PROPERTY = "one.profiler.extractPath";

  private WorkDirectory() {}

  static Path path() {
    return Path.of(System.getProperty(PROPERTY, System.getProperty("java.io.tmpdir")));
  }

  /** Returns a hint for the message of a failure that this directory may have caused. */
  static String hint() {
    return path()
        + " must be writable and not mounted noexec; -D"
        + PROPERTY
        + " names another directory";
  }
}
