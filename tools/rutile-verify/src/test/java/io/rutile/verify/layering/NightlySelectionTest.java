package io.rutile.verify.layering;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the conventions that {@code bin/night-tests} relies on to find its tests. Runs in every
 * build.
 */
class NightlySelectionTest {
  private static final Path ROOT = Path.of("../..");

  @Test
  void nightlyTagsAreInTheTestClassesThemselves() throws Exception {
    Process script =
        new ProcessBuilder(ROOT.resolve("bin/testing/night-classes").toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(script.getInputStream().readAllBytes(), UTF_8);
    assertThat(script.waitFor()).as(output).isZero();
    assertThat(output.lines()).contains("io.rutile.verify.process.LargeQueriesTest");
  }

  @Test
  void eachSpecificationHasATestNamedAfterIt() throws IOException {
    String tests =
        Files.readString(Path.of("src/test/java/io/rutile/verify/spec/SpecificationTest.java"));
    try (Stream<Path> files = Files.list(ROOT.resolve("specs"))) {
      List<String> methods =
          files
              .map(file -> file.getFileName().toString())
              .filter(name -> name.endsWith(".tla") && !name.endsWith("Trace.tla"))
              .map(name -> Character.toLowerCase(name.charAt(0)) + name.substring(1))
              .map(name -> "void " + name.replace(".tla", ""))
              .toList();
      assertThat(tests).contains(methods);
    }
  }
}
