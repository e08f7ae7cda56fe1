package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.rutile.base.release.Build;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that common invocations either work or fail with one line that names the cause. */
class CommandErrorsTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"tikv-server", "pd-server", "tikv-ctl", "pd-ctl", "backup"})
  void everyCommandShowsBothVersions(String command) {
    assertThat(CommandRun.of(command, "-V").out())
        .startsWith("Rutile " + Build.VERSION + " (compatible with TiKV 8.5.0)\n");
  }

  @Test
  void anEmptyPdPassesOnlyTheConfigCheck() {
    assertThat(CommandRun.of("tikv-server", "--config-check", "--pd", "").exitCode()).isZero();
    assertThat(CommandRun.of("tikv-server", "--pd", "").err()).contains("endpoints is empty");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "backup DIR --pd PD",
        "log-backup status --pd PD",
        "pd-ctl -u PD store",
        "tikv-ctl --host PD store"
      })
  @Timeout(20)
  void aWrongPortIsReportedWithoutWaitingForALeader(String command) throws IOException {
    // Bound but not listening, so the port refuses connections and stays reserved.
    try (Socket reserved = new Socket()) {
      reserved.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String pd = "127.0.0.1:" + reserved.getLocalPort();
      CommandRun run =
          CommandRun.of(command.replace("PD", pd).replace("DIR", directory.toString()).split(" "));
      assertThat(run.exitCode()).isEqualTo(1);
      assertThat(run.err()).hasLineCount(1).endsWith(pd + ": connection refused\n");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "stroe,did you mean store?",
    "stroe 1,did you mean store?",
    "config shwo,did you mean config show?",
    "scheduler whatever,see pd-ctl help scheduler",
    "xyzzy,see pd-ctl help"
  })
  void aMistypedSubcommandGetsASuggestion(String words, String advice) {
    assertThat(CommandRun.of(("pd-ctl " + words).split(" ")).err())
        .isEqualTo("Failed! unknown subcommand " + words + "; " + advice + "\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "tikv-server --config-info json",
        "pd-server --config-check",
        "playground --pd-port 0 --kv-port 0 --status-port 0"
      })
  void anEmptyDataDirectoryIsRejected(String command) {
    CommandRun run = CommandRun.of((command + " --data-dir ").split(" ", -1));
    assertThat(run.exitCode()).isNotZero();
    assertThat(run.err()).hasLineCount(1).contains("data-dir is empty");
  }

  @Test
  void anEmptyDataDirectoryStillFindsExistingData() {
    assertThatNoException()
        .isThrownBy(() -> DataDirectories.rejectEmpty("data-dir", "", directory));
  }

  @Test
  void microservicesAreRejectedWithAClearError() {
    CommandRun run = CommandRun.of("pd-server", "services", "api", "--name=a");
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).hasLineCount(2).startsWith("PD microservices are not supported");
  }

  @Test
  void pdRefusesToBootstrapOverTikvPdData() throws IOException {
    Path log = Files.createDirectories(directory.resolve("member/wal"));
    Files.createFile(log.resolve("0000000000000000-0000000000000000.wal"));
    assertThat(startPd(directory).err()).contains("holds the data of TiKV's PD", "--take-over");
  }

  @Test
  void unusableDataDirectoryGivesAOneLineError() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    assertThat(startPd(file.resolve("data")).err()).hasLineCount(1).contains("not a directory");
  }

  private static CommandRun startPd(Path data) {
    return CommandRun.of(
        "pd-server",
        "--data-dir=" + data,
        "--client-urls=http://127.0.0.1:0",
        "--peer-urls=http://127.0.0.1:0");
  }
}
