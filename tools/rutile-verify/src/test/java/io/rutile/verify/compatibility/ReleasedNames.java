package io.rutile.verify.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Append-only lists of the names that past releases have exposed, one name per line. {@code
 * -Drutile.release=VERSION} adds the current names. Lines are never removed.
 */
final class ReleasedNames {
  static final Path FOLDER = Path.of("src/test/resources/released");

  /** The property that names the release being cut. */
  static final String RELEASE = "rutile.release";

  private ReleasedNames() {}

  /** The names in {@code list} that are not among the {@code current} ones. */
  static SortedSet<String> missing(String list, Collection<String> current) throws IOException {
    Path file = FOLDER.resolve(list + ".txt");
    SortedSet<String> released = new TreeSet<>(Files.readAllLines(file));
    if (System.getProperty(RELEASE) != null) {
      released.addAll(current);
      Files.write(file, released);
    }
    if (released.isEmpty()) {
      throw new AssertionError(file + " is empty");
    }
    current.forEach(released::remove);
    return released;
  }
}
