package io.rutile.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@code java} executable that runs the servers, which may need a newer Java version than
 * the tests use.
 */
final class ServerJava {
  private static final int MIN_VERSION = 25;
  private static final String VARIABLE = "RUTILE_JAVA_HOME";

  private ServerJava() {}

  static Path find(Path findJdkScript) throws IOException {
    return find(System.getenv(VARIABLE), Path.of(System.getProperty("java.home")), findJdkScript);
  }

  /**
   * Returns the configured Java if there is one, otherwise the test's own Java if it is recent
   * enough, and otherwise the one that the launcher would find.
   */
  static Path find(@Nullable String configuredHome, Path currentHome, Path findJdkScript)
      throws IOException {
    if (configuredHome != null && !configuredHome.isEmpty()) {
      if (!isSuitable(Path.of(configuredHome))) {
        throw notFound(VARIABLE + " is " + configuredHome + ", which is missing or too old");
      }
      return java(Path.of(configuredHome));
    }
    if (isSuitable(currentHome)) {
      return java(currentHome);
    }
    Process search =
        new ProcessBuilder("/bin/sh", findJdkScript.toString())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    String home = new String(search.getInputStream().readAllBytes(), UTF_8).strip();
    if (home.isEmpty()) {
      throw notFound("none is in JAVA_HOME, on the PATH or in the usual directories");
    }
    return java(Path.of(home));
  }

  private static boolean isSuitable(Path home) throws IOException {
    Path release = home.resolve("release");
    return Files.isExecutable(java(home))
        && Files.isReadable(release)
        && Files.readAllLines(release).stream()
            .filter(line -> line.matches("JAVA_VERSION=\"\\d+.*"))
            .anyMatch(line -> Integer.parseInt(line.split("\\D+")[1]) >= MIN_VERSION);
  }

  private static Path java(Path home) {
    return home.resolve("bin").resolve("java");
  }

  private static TestClusterException notFound(String reason) {
    return new TestClusterException(
        "Rutile's servers need Java "
            + MIN_VERSION
            + " or newer, but "
            + reason
            + ". Install one, for example Eclipse Temurin from https://adoptium.net, and set "
            + VARIABLE
            + " to its home if it is not found. Your tests can stay on their current Java.");
  }
}
