package io.rutile.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests process control, using shell scripts that speak the servers' protocol. */
class TestClusterTest {
  private static final String PD = "echo ready pd:1; read line; echo ready replicated; exec cat";

  private final AtomicReference<Path> directory = new AtomicReference<>();

  private TestCluster start(int stores, String pdScript, String storeScript) {
    String script = "if [ $1 = pd ]; then " + pdScript + "; else " + storeScript + "; fi";
    return TestCluster.start(
        stores,
        Map.of(),
        files -> {
          directory.set(files.getParent());
          return List.of("/bin/sh", "-c", script, "server");
        });
  }

  @Test
  void healsKilledAndPausedStores() {
    TestStore killed;
    try (TestCluster cluster = start(3, PD, "read pd; echo ready 7 $3-of-$pd status; exec cat")) {
      killed = cluster.stores().get(0);
      TestStore paused = cluster.stores().get(1);
      assertThat(paused.address()).isEqualTo("store-2-of-pd:1");

      killed.kill();
      paused.pause();
      assertThat(cluster.stores()).map(TestStore::isRunning).containsExactly(false, false, true);
      assertThatThrownBy(killed::pause).hasMessage("store-1 is dead; restart it first");

      cluster.heal();
      assertThat(cluster.stores()).allMatch(TestStore::isRunning);
      paused.pause();
    }
    assertThatThrownBy(killed::restart).hasMessageContaining("closed");
    assertCleanedUp();
  }

  @Test
  void aFailedStartShowsTheServersOutputAndCleansUp() {
    assertThatThrownBy(() -> start(2, PD, "echo 'unknown key' >&2; exit 1"))
        .isInstanceOf(TestClusterException.class)
        .hasMessage("store-1 failed to start: unknown key");
    assertCleanedUp();
  }

  @Test
  void storesDoNotWaitForAPdThatHasExited() {
    assertThatThrownBy(() -> start(1, "echo disk full; echo ready pd:1", "read pd; read never"))
        .hasMessage("PD exited: disk full");
    assertCleanedUp();
  }

  @Test
  void rejectsMalformedRequests() {
    assertThatThrownBy(() -> TestCluster.start(0)).hasMessageContaining("at least one store");
    assertThatThrownBy(() -> TestClusterExtension.settings("storage.api-version"))
        .hasMessageContaining("key=value");
    assertThat(TestClusterExtension.settings("server.labels = zone=a"))
        .isEqualTo(Map.of("server.labels", "zone=a"));
  }

  private void assertCleanedUp() {
    assertThat(ProcessHandle.current().descendants()).isEmpty();
    assertThat(directory.get()).doesNotExist();
  }
}
