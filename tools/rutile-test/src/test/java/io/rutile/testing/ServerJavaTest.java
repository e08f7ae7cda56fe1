package io.rutile.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerJavaTest {
  @TempDir Path directory;

  @Test
  void prefersTheConfiguredJavaThenItsOwnThenAnInstalledOne() throws IOException {
    Path configured = javaHome("26-ea");
    Path current = javaHome("25.0.1");
    Path installed = javaHome("25");
    Path searchScript = script("echo '" + installed + "'");

    assertThat(ServerJava.find(configured.toString(), current, searchScript))
        .startsWith(configured);
    assertThat(ServerJava.find("", current, searchScript)).startsWith(current);
    assertThat(ServerJava.find(null, javaHome("17.0.15"), searchScript)).startsWith(installed);
  }

  @Test
  void errorSaysWhatToInstallWhenNoJavaIsFound() throws IOException {
    Path current = javaHome("21.0.2");
    Path searchScript = script("exit 1");

    assertThatThrownBy(() -> ServerJava.find(null, current, searchScript))
        .isInstanceOf(TestClusterException.class)
        .hasMessageContainingAll("Java 25 or newer", "Install one", "RUTILE_JAVA_HOME");
  }

  @Test
  void rejectsAConfiguredJavaThatIsTooOldOrMissing() throws IOException {
    Path current = javaHome("25");
    Path searchScript = script("exit 1");

    for (Path home : new Path[] {javaHome("1.8.0_402"), directory.resolve("missing")}) {
      assertThatThrownBy(() -> ServerJava.find(home.toString(), current, searchScript))
          .hasMessageContaining("RUTILE_JAVA_HOME is " + home);
    }
  }

  private Path javaHome(String version) throws IOException {
    Path home = directory.resolve("jdk " + version);
    Path java = Files.createFile(Files.createDirectories(home.resolve("bin")).resolve("java"));
    assertThat(java.toFile().setExecutable(true)).isTrue();
    Files.writeString(
        home.resolve("release"), "JAVA_VERSION_DATE=\"2025\"\nJAVA_VERSION=\"" + version + "\"\n");
    return home;
  }

  private Path script(String text) throws IOException {
    return Files.writeString(directory.resolve("find-jdk"), text);
  }
}
