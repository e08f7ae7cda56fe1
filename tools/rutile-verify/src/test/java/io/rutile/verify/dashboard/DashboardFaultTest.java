package io.rutile.verify.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.verify.process.ClusterProcesses;
import io.rutile.verify.process.RutileProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what an open dashboard shows when a cluster of real processes fails. */
@Tag("night")
class DashboardFaultTest {
  /**
   * Twice the five seconds that the page promises, to allow for a loaded test machine, and half the
   * time that detection by heartbeats would take. {@code StoreWatchTest} pins the exact detection
   * time.
   */
  private static final Duration DETECTION_TIMEOUT = Duration.ofSeconds(10);

  private static final String TOP_ALERT = "#alerts .finding:first-child";
  private static final String FAST_LOG_BACKUP =
      """
      [log-backup]
      max-flush-interval = "1s"
      min-ts-interval = "200ms"
      """;

  @TempDir static Path directory;
  private static Browser browser;
  private static ClusterProcesses cluster;

  @BeforeAll
  static void start() {
    browser = new Browser(directory.resolve("profile"));
    cluster = ClusterProcesses.start(directory, 3, 1, FAST_LOG_BACKUP);
  }

  @AfterAll
  static void stop() {
    try (Browser _ = browser;
        ClusterProcesses _ = cluster) {
      // Closes whichever of the two has started.
    }
  }

  @BeforeEach
  void openHealthyPage() {
    browser.open("http://" + cluster.pdEndpoint());
    awaitHealthy();
  }

  @AfterEach
  void assertNoScriptErrors() {
    assertThat(browser.scriptErrors()).isEmpty();
  }

  private static void awaitHealthy() {
    browser.awaitText(TOP_ALERT, "Every store is up and every region is available");
  }

  @Test
  void killedStoreIsTheTopAlertAndItsRestartAppearsInEvents() {
    String name = "(" + cluster.address(0) + ")";
    cluster.kill(0);
    browser.awaitText(
        DETECTION_TIMEOUT, TOP_ALERT, name + " is down", "restart it", "pd-ctl store delete");
    browser.awaitText("#alerts", "under-replicated");
    browser.awaitText("main", "Down", "2 of 3");

    cluster.restart(0);
    awaitHealthy();
    browser.open("http://" + cluster.pdEndpoint());
    browser.awaitMatch(".chart", "under-replicated \\d");
    browser.click("Events");
    browser.awaitText("main", name + " is down (lasted", name + " restarted");
  }

  @Test
  void lostMajorityIsReportedAsUnavailableData() {
    cluster.pause(1);
    cluster.pause(2);
    try {
      browser.awaitText(
          DETECTION_TIMEOUT,
          TOP_ALERT,
          "unavailable: a majority",
          "All keys",
          "unsafe remove-failed-stores");
      assertThat(browser.text("#status")).isEqualTo("Critical");
      browser.click("Show regions");
      browser.awaitMatch("main .peers", "(?s)down.*down");
      assertThat(browser.text("main .badge.good")).isEmpty();
    } finally {
      cluster.resume(1);
      cluster.resume(2);
    }
    browser.click("Overview");
    awaitHealthy();
  }

  @Test
  void failingLogBackupIsTheTopAlertAndBackupsAreListed() throws IOException {
    Path log = directory.resolve("log");
    rutile("log-backup", "start", log.toString());
    rutile("kv", "put", "key", "value");
    rutile("backup", directory.resolve("<b>sunday").toString());
    browser.click("Backups");
    browser.awaitText("main", "running", "<b>sunday", "exported", "backup-stream-");
    browser.click("Overview");

    Files.move(log, directory.resolve("unmounted"));
    browser.awaitText(
        DETECTION_TIMEOUT, TOP_ALERT, "Log backup", "is failing", "cannot be restored", "Store ");

    rutile("log-backup", "stop");
    awaitHealthy();
  }

  private static void rutile(String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.addAll(List.of("--pd", cluster.pdEndpoint()));
    Path output = Files.createTempFile(directory, "command", ".out");
    try (RutileProcess process = RutileProcess.start(output, command)) {
      process.await();
      assertThat(process.exitCode()).as(process.output()).isZero();
    }
  }
}
