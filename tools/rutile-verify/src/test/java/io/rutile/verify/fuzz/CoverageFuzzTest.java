package io.rutile.verify.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes each target with Jazzer, in a separate process because Jazzer instruments the code. Each
 * runs for 30 seconds (less in CI), or for {@code -Drutile.fuzz.seconds}.
 */
@Tag("night")
class CoverageFuzzTest {
  private static final long SECONDS = Nightly.rounds(5, 30);
  private static final Pattern DONE = Pattern.compile("Done (\\d+) runs in (\\d+) second");
  private static final Pattern COVERED = Pattern.compile("cov: (\\d+)");

  @TempDir Path directory;

  @ParameterizedTest
  @MethodSource("io.rutile.verify.fuzz.FuzzTargets#names")
  void jazzerFindsNothing(String name) throws Exception {
    long seconds = Long.getLong("rutile.fuzz.seconds", SECONDS);
    Path corpus = Files.createDirectories(directory.resolve("corpus"));
    try (FuzzTarget target = FuzzTargets.named(name, directory.resolve("seeds"))) {
      int number = 0;
      for (byte[] seed : target.seeds()) {
        Files.write(corpus.resolve("seed-" + number++), seed);
      }
    }
    String output = run(name, corpus, seconds);
    Matcher done = DONE.matcher(output);
    assertThat(done.find()).as("Jazzer finished:%n%s", output).isTrue();
    System.out.printf(
        "RESULT jazzer target=%s inputs=%s seconds=%s coverage=%s%n",
        name, done.group(1), done.group(2), lastMatch(COVERED, output));
  }

  private String run(String name, Path corpus, long seconds)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Xmx512m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1", // C2 compilation would take half of such a short run.
            "-XX:+EnableDynamicAgentLoading",
            "--enable-native-access=ALL-UNNAMED",
            "-D" + JazzerEntry.TARGET + '=' + name,
            "-D" + JazzerEntry.DIRECTORY + '=' + directory.resolve("run"),
            "-cp",
            System.getProperty("java.class.path"),
            "com.code_intelligence.jazzer.Jazzer",
            "--target_class=" + JazzerEntry.class.getName(),
            "--instrumentation_includes=io.rutile.**",
            // Rewriting every library and generated message would take most of a short run.
            "--instrumentation_excludes=io.rutile.proto.**",
            "--custom_hook_includes=io.rutile.**",
            "--custom_hook_excludes=io.rutile.proto.**",
            "-max_total_time=" + seconds,
            "-rss_limit_mb=0",
            corpus.toString()));
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("exit code of:%n%s", output).isZero();
    return output;
  }

  private static String lastMatch(Pattern pattern, String text) {
    String found = "unknown";
    for (Matcher matcher = pattern.matcher(text); matcher.find(); ) {
      found = matcher.group(1);
    }
    return found;
  }
}
