package io.rutile.verify.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the distribution that process tests run, and checks that it is up to date. Only Maven's
 * {@code package} phase assembles it, so after {@code compile} or {@code test} the tests would
 * still run the previous build.
 */
final class Distribution {
  private static final String HOME = "tools/rutile-cli/target/rutile";
  private static final String SCRIPTS = "tools/rutile-cli/src/main/dist/bin";

  private static @Nullable Path checkedHome;

  private Distribution() {}

  /** The distribution of the checkout that contains the working directory. */
  static synchronized Path home() {
    if (checkedHome == null) {
      Path checkout = Path.of("").toAbsolutePath();
      while (checkout != null && !Files.exists(checkout.resolve("mvnw"))) {
        checkout = checkout.getParent();
      }
      if (checkout == null) {
        throw new IllegalStateException("not within a checkout: " + Path.of("").toAbsolutePath());
      }
      checkedHome = requireCurrent(checkout);
    }
    return checkedHome;
  }

  static Path requireCurrent(Path checkout) {
    Path home = checkout.resolve(HOME);
    String remedy = "; run the test with bin/test, or with ./mvnw package";
    if (!Files.exists(home.resolve("built"))) {
      throw new IllegalStateException("the distribution is not built" + remedy);
    }
    try {
      Optional<Path> changed = changedFile(checkout, home);
      if (changed.isPresent()) {
        throw new IllegalStateException("the distribution is older than " + changed.get() + remedy);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return home;
  }

  private static Optional<Path> changedFile(Path checkout, Path home) throws IOException {
    for (Path script : list(checkout.resolve(SCRIPTS))) {
      Path copy = home.resolve("bin").resolve(script.getFileName());
      if (Files.exists(copy) && Files.mismatch(script, copy) >= 0) {
        return Optional.of(script);
      }
    }
    long built = home.resolve("built").toFile().lastModified();
    for (Path jar : list(home.resolve("lib"))) {
      String module = jar.getFileName().toString().replaceFirst("-\\d.*\\.jar$", "");
      for (Path group : list(checkout)) {
        Path classes = group.resolve(module).resolve("target/classes");
        if (Files.isDirectory(classes)) {
          try (Stream<Path> files = Files.walk(classes)) {
            Optional<Path> newer =
                files.filter(file -> file.toFile().lastModified() > built).findAny();
            if (newer.isPresent()) {
              return newer;
            }
          }
        }
      }
    }
    return Optional.empty();
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.toList();
    }
  }
}
