package io.rutile.verify.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The append-only lists of names that releases have offered, one name per line. With {@code
 * -Drutile.release=VERSION} the current names are added to them. Nothing ever removes a line.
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
