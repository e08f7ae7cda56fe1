package io.rutile.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the servers from the class path. The examples test the bundled ones. */
@Tag("night")
class RealServersTest {
  private static List<String> java(String mainClass) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "@src/packaging/jvm.options",
        "-cp",
        System.getProperty("java.class.path"),
        mainClass);
  }

  private static TestCluster start(Map<String, String> settings) {
    return TestCluster.start(1, settings, directory -> java(ServerBundle.MAIN_CLASS));
  }

  @Test
  void anInvalidSettingIsNamed() {
    assertThatThrownBy(() -> start(Map.of("storage.api-version", "7")))
        .isInstanceOf(TestClusterException.class)
        .hasMessageContainingAll("store-1 failed to start", "api-version");
  }

  @Test
  void killingTestJvmCleansUpEvenPausedServers() throws IOException {
    Process jvm =
        new ProcessBuilder(java(HangingTestJvm.class.getName())).redirectErrorStream(true).start();
    Path directory;
    List<ProcessHandle> children;
    try {
      directory = Path.of(jvm.inputReader().readLine());
      assertThat(directory).isDirectory();
      children = jvm.descendants().toList();
    } finally {
      jvm.destroyForcibly();
    }

    assertThat(children).as("PD, the store and the script that pauses it").hasSize(3);
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          // An orphan that has exited but is not yet reaped counts as alive, but has no command.
          assertThat(children).noneMatch(child -> child.info().command().isPresent());
          assertThat(directory).doesNotExist();
        });
  }

  /** A child JVM that pauses its store and then hangs. */
  static final class HangingTestJvm {
    public static void main(String[] arguments) throws IOException {
      TestStore store = start(Map.of()).stores().get(0);
      store.pause();
      System.out.println(store.logFile().getParent());
      System.in.read();
    }
  }
}
