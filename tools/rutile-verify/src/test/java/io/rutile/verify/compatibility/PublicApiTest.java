package io.rutile.verify.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the public libraries against the signatures of each release. {@code
 * -Drutile.release=VERSION} records those of a new release, and never overwrites a list.
 */
class PublicApiTest {
  private static final Path FOLDER = ReleasedNames.FOLDER.resolve("api");

  /** A class of each library. rutile-java is rutile-client's top package, shaded. */
  private static final List<String> LIBRARIES =
      List.of(
          "io.rutile.client.pd.PdClient",
          "io.rutile.embedded.RutileCluster",
          "io.rutile.profiler.ProfilerGuard",
          "io.rutile.testing.TestCluster");

  private static PublicApi current;

  @BeforeAll
  static void readTheLibraries() throws Exception {
    List<Class<?>> classes = new ArrayList<>();
    for (String library : LIBRARIES) {
      for (String name : ClassFiles.ofModuleWith(load(library)).keySet()) {
        if (!name.startsWith("io.rutile.client.internal.")) {
          classes.add(load(name));
        }
      }
    }
    current = PublicApi.of(classes);
    String release = System.getProperty(ReleasedNames.RELEASE);
    if (release != null) {
      Files.write(FOLDER.resolve(release + ".txt"), current.lines(), StandardOpenOption.CREATE_NEW);
    }
  }

  static List<Path> releases() throws IOException {
    try (Stream<Path> lists = Files.list(FOLDER)) {
      return lists.sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void apiIsCompatibleWithEachRelease(Path list) throws IOException {
    PublicApi released = PublicApi.parse(Files.readAllLines(list));

    assertThat(released.types()).isNotEmpty();
    assertThat(current.breakingChangesSince(released)).as("changes that break %s", list).isEmpty();
  }

  @Test
  void removalsAndNewAbstractMethodsAreBreakingChanges() {
    assertThat(breakingChanges(Released.class, Broken.class))
        .containsExactlyInAnyOrder(
            "Api lost: extends Runnable", "Api lost: size(): int", "Api now requires clear()");
  }

  @Test
  void additionsAndNewDefaultMethodsAreCompatible() {
    assertThat(breakingChanges(Released.class, Extended.class)).isEmpty();
  }

  /** Compares two types as if they were two versions of the same type. */
  private static List<String> breakingChanges(Class<?> before, Class<?> after) {
    return renamed(after).breakingChangesSince(PublicApi.parse(renamed(before).lines()));
  }

  private static PublicApi renamed(Class<?> type) {
    return new PublicApi(new TreeMap<>(Map.of("Api", PublicApi.signatures(type))));
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name, false, PublicApiTest.class.getClassLoader());
  }

  interface Released extends Runnable {
    int size();
  }

  interface Broken {
    void clear();
  }

  interface Extended extends Runnable, Cloneable {
    default int size() {
      return 0;
    }

    default void clear() {}
  }
}
