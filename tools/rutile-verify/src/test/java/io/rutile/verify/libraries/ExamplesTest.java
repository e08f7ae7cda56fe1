package io.rutile.verify.libraries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Builds the projects in {@code examples} as a user would, against this build's libraries. The
 * libraries are installed into a private Maven repository that takes precedence over the user's
 * repository, which stays unchanged.
 */
@Tag("night")
class ExamplesTest {
  private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
  private static final Map<String, Path> LIBRARIES =
      Map.of(
          "rutile-java", ROOT.resolve("clients/rutile-java"),
          "rutile-test", ROOT.resolve("tools/rutile-test"));
  private static final Path REPOSITORY = Path.of("target/examples-repository").toAbsolutePath();
  private static final String VERSION = System.getProperty("rutile.version");

  @TempDir Path project;

  @BeforeAll
  static void installLibraries() throws IOException {
    assumeTrue(
        VERSION != null && Files.exists(artifactPath("rutile-test", "-javadoc.jar")),
        "needs the finished libraries: run ./mvnw -Pnight package");
    install("rutile-parent", ROOT.resolve("pom.xml"), ".pom");
    for (String library : List.of("rutile-java", "rutile-test")) {
      install(library, LIBRARIES.get(library).resolve("pom.xml"), ".pom");
      install(library, artifactPath(library, ".jar"), ".jar");
    }
  }

  private static Path artifactPath(String library, String suffix) {
    return LIBRARIES.get(library).resolve("target").resolve(library + "-" + VERSION + suffix);
  }

  private static void install(String artifact, Path file, String suffix) throws IOException {
    Path directory = REPOSITORY.resolve("io/rutile").resolve(artifact).resolve(VERSION);
    Path target = Files.createDirectories(directory).resolve(artifact + "-" + VERSION + suffix);
    Files.copy(file, target, StandardCopyOption.REPLACE_EXISTING);
  }

  @Test
  void clientJarContainsNoUnshadedDependencies() throws IOException {
    assertThat(files(artifactPath("rutile-java", ".jar")))
        .contains("io/rutile/client/Rutile.class")
        .noneMatch(name -> name.contains("/tipb/") || name.endsWith(".so"))
        .filteredOn(name -> !name.matches("io/rutile/(shaded/.*|client/[^/]*)"))
        .allMatch(name -> name.matches("META-INF/(MANIFEST.MF|rutile/.*|services/io.rutile.*)"));
    assertThat(files(artifactPath("rutile-java", "-sources.jar")))
        .contains("io/rutile/client/Rutile.java");
    assertThat(files(artifactPath("rutile-java", "-javadoc.jar")))
        .contains("io/rutile/client/Rutile.html");
  }

  private static List<String> files(Path jar) throws IOException {
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      return zip.stream().filter(entry -> !entry.isDirectory()).map(ZipEntry::getName).toList();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"bank", "booking", "orders", "queue", "spring-boot"})
  void passesOnJava17WithJunit6(String example) throws Exception {
    Optional<Path> java17 = findJava17();
    assumeTrue(java17.isPresent(), "needs a JDK 17 in /usr/lib/jvm");

    mavenTest(example, java17.get());
  }

  @Test
  void passesOnJava25WithJunit5() throws Exception {
    mavenTest("queue", Path.of(System.getProperty("java.home")), "-Djunit.version=5.14.5");
  }

  private static Optional<Path> findJava17() throws IOException {
    Path installed = Path.of("/usr/lib/jvm");
    if (!Files.isDirectory(installed)) {
      return Optional.empty();
    }
    try (Stream<Path> homes = Files.list(installed)) {
      return homes
          .filter(home -> home.getFileName().toString().contains("-17-"))
          .filter(home -> Files.exists(home.resolve("bin/javac")))
          .findFirst();
    }
  }

  /** Runs the tests of a copy of an example, which must pass without printing a warning. */
  private void mavenTest(String example, Path javaHome, String... options) throws Exception {
    copySources(ROOT.resolve("examples").resolve(example));
    Files.createDirectory(project.resolve(".mvn")); // Hides the enclosing checkout's options.
    Path log = project.resolve("maven.log");
    ProcessBuilder maven =
        new ProcessBuilder(
                Path.of(System.getProperty("maven.home"), "bin", "mvn").toString(),
                "-B",
                "-ntp",
                "-Dmaven.repo.local=" + REPOSITORY,
                "-Dmaven.repo.local.tail=" + System.getProperty("localRepository"),
                "test")
            .directory(project.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    maven.command().addAll(List.of(options));
    maven.environment().keySet().removeIf(name -> name.startsWith("MAVEN_"));
    maven.environment().put("MAVEN_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
    maven.environment().put("JAVA_HOME", javaHome.toString());
    Process process = maven.start();
    if (!process.waitFor(10, TimeUnit.MINUTES)) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }

    String output = Files.readString(log);
    assertThat(output).contains("BUILD SUCCESS").containsPattern("Tests run: [1-9]");
    assertThat(output.substring(output.indexOf("T E S T S")))
        .doesNotContainPattern("WARN|SEVERE|SLF4J");
  }

  private void copySources(Path example) throws IOException {
    Files.copy(example.resolve("pom.xml"), project.resolve("pom.xml"));
    try (Stream<Path> files = Files.walk(example.resolve("src"))) {
      for (Path file : files.toList()) {
        Files.copy(file, project.resolve(example.relativize(file)));
      }
    }
  }
}
