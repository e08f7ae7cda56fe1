package io.rutile.verify.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the distribution's AOT caches are optional: an unusable one is silently ignored. */
class StartCacheTest {
  private static final Instant BUILT = Instant.parse("2026-01-01T00:00:00Z");

  @TempDir Path directory;
  private Path home;

  /** Copies the distribution's scripts and jars to a path with a space. */
  @BeforeEach
  void copyDistribution() throws IOException {
    home = directory.resolve("my rutile");
    Path built = RutileProcess.launcher().getParent().getParent();
    Files.createDirectories(home.resolve("lib"));
    Files.createDirectories(home.resolve("bin"));
    try (Stream<Path> scripts = Files.list(built.resolve("bin"))) {
      for (Path script : scripts.toList()) {
        Files.copy(script, home.resolve("bin").resolve(script.getFileName()));
      }
    }
    try (Stream<Path> jars = Files.list(built.resolve("lib"))) {
      for (Path jar : jars.filter(file -> file.toString().endsWith(".jar")).toList()) {
        Files.copy(jar, home.resolve("lib").resolve(jar.getFileName()));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"start.aot,playground", "tools.aot,pd-ctl"})
  void anUnusableCacheIsIgnored(String cache, String command) throws Exception {
    List<String> help = List.of(command, "--help");
    Output withoutCache = run("", help);
    byte[] garbage = new byte[100_000];
    new Random(1).nextBytes(garbage);
    train(cache, garbage);

    assertThat(run("", help)).isEqualTo(withoutCache);
    assertThat(withoutCache.text()).startsWith("Usage: rutile " + command);
    // Proves that the JVM was given the cache: it refuses to start if the cache is mandatory.
    assertThat(run("-XX:AOTMode=on", help).exitCode()).isNotZero();
  }

  /** The JVM would run the classes in a stale cache instead of those in the jars. */
  @ParameterizedTest
  @ValueSource(ints = {60, -60})
  void aStaleCacheIsNotPassedToTheJvm(int secondsLater) throws Exception {
    train("tools.aot", new byte[1]);
    assertThat(jvmFlags()).contains("tools.aot");

    Files.setLastModifiedTime(jars().getFirst(), FileTime.from(BUILT.plusSeconds(secondsLater)));

    assertThat(jvmFlags()).doesNotContain("tools.aot");
  }

  /** The JVM would run cached machine code even on a CPU that lacks its instructions. */
  @Test
  void noCommandWritesOrLoadsMachineCode() throws Exception {
    for (String command : List.of("playground", "tikv-server", "pd-server", "pd-ctl")) {
      // With -version the JVM exits before it loads any of our classes.
      assertThat(run("-XX:+PrintCommandLineFlags -version", List.of(command)).text())
          .as(command)
          .contains("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching");
    }
  }

  @Test
  @Tag("night")
  void aTrainedCacheHoldsNoMachineCode() throws Exception {
    assertThat(machineCodeLoadedAfterTraining("-XX:+AOTAdapterCaching"))
        .as("Java's default")
        .isTrue();
    assertThat(machineCodeLoadedAfterTraining("")).isFalse();
  }

  private boolean machineCodeLoadedAfterTraining(String options) throws Exception {
    Path cache = directory.resolve("trained.aot");
    Files.deleteIfExists(cache);
    List<String> version = List.of("--version");
    assertThat(run(options + " -XX:AOTCacheOutput=" + cache, version).exitCode()).isZero();
    String loadAll = "-XX:AOTMode=on -XX:+AOTAdapterCaching -Xlog:aot+codecache+init=debug";
    Output loaded = run(loadAll + " -XX:AOTCache=" + cache, version);
    assertThat(loaded.exitCode()).as(loaded.text()).isZero();
    return Pattern.compile("Loaded [1-9]\\d* AOT code entries").matcher(loaded.text()).find();
  }

  private String jvmFlags() throws IOException, InterruptedException {
    return run("-XX:+PrintCommandLineFlags", List.of("--version")).text();
  }

  /**
   * Writes a cache and gives it the modification time of the newest jar, as training does. Here the
   * first jar is the newest.
   */
  private void train(String cache, byte[] content) throws IOException {
    for (Path jar : jars()) {
      Files.setLastModifiedTime(jar, FileTime.from(BUILT.minusSeconds(3600)));
    }
    Files.setLastModifiedTime(jars().getFirst(), FileTime.from(BUILT));
    Path file = Files.write(home.resolve("lib").resolve(cache), content);
    Files.setLastModifiedTime(file, FileTime.from(BUILT));
  }

  private List<Path> jars() throws IOException {
    try (Stream<Path> files = Files.list(home.resolve("lib"))) {
      return files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
    }
  }

  /** A process's exit code, and its combined stdout and stderr. */
  private record Output(int exitCode, String text) {}

  private Output run(String options, List<String> arguments)
      throws IOException, InterruptedException {
    ProcessBuilder command = new ProcessBuilder(home.resolve("bin/rutile").toString());
    command.command().addAll(arguments);
    command.environment().put("RUTILE_JAVA_OPTS", options);
    Process process = command.redirectErrorStream(true).start();
    String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Output(process.waitFor(), text);
  }
}
