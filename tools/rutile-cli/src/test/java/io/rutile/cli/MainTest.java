package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.server.config.TikvConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the output and exit codes of commands that exit without serving. */
class MainTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"tikv-server", "pd-server"})
  void invalidConfigFailsStartupWithOneLinePerError(String command) throws Exception {
    Path file = config("log.level = \"loud\"\nlog.file.max-size = 0\nnonsense = 1\n");
    CommandRun run = CommandRun.of(command, "--config", file.toString());
    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.err().lines())
        .containsExactly(
            "rutile: "
                + file
                + ":1: log.level = \"loud\": expected one of trace, debug, info,"
                + " warn, warning, error, critical, fatal",
            file + ":2: log.file.max-size = 0: expected an integer from 1 to 4096",
            file + ":3: nonsense = 1: unknown setting");
    assertThat(run.out()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"tikv-server", "pd-server"})
  void missingConfigFileIsReported(String command) {
    CommandRun run = CommandRun.of(command, "--config", "/nowhere/x.toml");
    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.err()).isEqualTo("rutile: /nowhere/x.toml: no such file\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"tikv-server", "pd-server"})
  void configCheckAcceptsAValidFileWithoutStarting(String command) throws Exception {
    Path file = config("log.level = \"warn\"\n");
    CommandRun run =
        CommandRun.of(
            command,
            "--config",
            file.toString(),
            "--metrics-addr",
            "gateway:9091",
            "--config-check");
    assertThat(run.exitCode()).isZero();
    assertThat(run.out()).isEqualTo("config check successful\n");
  }

  @ParameterizedTest
  @CsvSource({"tikv-server,split.size-threshold = 1", "pd-server,enable-prevote = true"})
  void configCheckReportsIgnoredSettings(String command, String line) throws Exception {
    CommandRun run =
        CommandRun.of(command, "--config", config(line + "\n").toString(), "--config-check");
    assertThat(run.exitCode()).isZero();
    assertThat(run.err()).contains("ignored settings: " + line.split(" ")[0]);
  }

  @Test
  void flagsHavePrecedenceOverTheFile() throws Exception {
    Path file = config("server.addr = \"127.0.0.1:1\"\nstorage.data-dir = \"here\"\n");
    CommandRun run =
        CommandRun.of(
            "tikv-server",
            "-C",
            file.toString(),
            "-A",
            "127.0.0.1:2",
            "--pd",
            "a:1,b:2",
            "--labels",
            "zone=z1,host=h1",
            "--config-info",
            "json");
    assertThat(run.exitCode()).as(run.err()).isZero();
    String values = run.out().replaceAll("\\s+", "");
    assertThat(values)
        .contains(
            "\"server.addr\",\"DefaultValue\":\"127.0.0.1:20160\",\"ValueInFile\":\"127.0.0.1:2\"")
        .contains("\"storage.data-dir\",\"DefaultValue\":\"./\",\"ValueInFile\":\"here\"")
        .contains("\"ValueInFile\":[\"a:1\",\"b:2\"]")
        .contains("\"zone\":\"z1\"");
  }

  @Test
  void sampleConfigIsValid() throws Exception {
    CommandRun sample = CommandRun.of("tikv-server", "--print-sample-config");
    assertThat(sample.out())
        .contains("[raftstore]", "# max-key-size = 8192")
        .isEqualTo(TikvConfig.mapper().sample());
    Path file = config(sample.out());
    assertThat(
            CommandRun.of("tikv-server", "--config", file.toString(), "--config-check").exitCode())
        .isZero();
  }

  @Test
  void portInUseGivesAOneLineError() throws Exception {
    try (ServerSocket occupied = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + occupied.getLocalPort();
      CommandRun pd =
          CommandRun.of(
              "pd-server",
              "--data-dir",
              directory.resolve("pd").toString(),
              "--client-urls",
              "http://" + address,
              "--peer-urls",
              "http://127.0.0.1:0",
              "-L",
              "error");
      assertThat(pd.exitCode()).isEqualTo(1);
      assertThat(pd.err())
          .isEqualTo(
              "rutile: cannot listen on " + address + ": the port is in use by another process\n");
      CommandRun store =
          CommandRun.of(
              "tikv-server",
              "--data-dir",
              directory.resolve("kv").toString(),
              "-A",
              address,
              "-L",
              "error");
      assertThat(store.exitCode()).isEqualTo(1);
      assertThat(store.err()).isEqualTo(pd.err());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "kv put k -hello",
        "kv put k -Very",
        "kv put k -h",
        "kv put k --version",
        "kv put -h v",
        "kv put k -x",
        "kv get -hello",
        "kv delete -Vk",
        "kv scan -help",
        "kv watch -help",
        "pd-ctl config set k -hello",
        "tikv-ctl -hello"
      })
  void aValueThatLooksLikeAnOptionIsAUsageError(String line) {
    CommandRun run = CommandRun.of(line.split(" "));
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains("put -- before it");
    assertThat(run.out()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"kv put -h", "kv put --raw --help", "pd-ctl store 1 --help"})
  void unambiguousHelpFlagPrintsUsage(String line) {
    CommandRun run = CommandRun.of(line.split(" "));
    assertThat(run.exitCode()).isZero();
    assertThat(run.out()).contains("Usage:");
  }

  @Test
  void reportsADataDirectoryThatIsAFile() throws Exception {
    Path file = config("");
    CommandRun run =
        CommandRun.of("tikv-server", "-A", "127.0.0.1:0", "-s", file.toString(), "-L", "error");
    assertThat(run.exitCode()).isEqualTo(1);
    assertThat(run.err())
        .startsWith("rutile: storage.data-dir = \"" + file + "\" cannot be used: ")
        .hasLineCount(1);
  }

  @Test
  void playgroundOnAWildcardAddressAdvertisesLoopbackByDefault() {
    assertThat(PlaygroundHosts.of("0.0.0.0", null))
        .isEqualTo(new PlaygroundHosts("0.0.0.0", "127.0.0.1", "127.0.0.1"));
    assertThat(PlaygroundHosts.of("0.0.0.0", "db"))
        .isEqualTo(new PlaygroundHosts("0.0.0.0", "db", "127.0.0.1"));
    assertThat(PlaygroundHosts.of("10.0.0.1", null))
        .isEqualTo(new PlaygroundHosts("10.0.0.1", "10.0.0.1", "10.0.0.1"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"--help", "tikv-ctl --help", "help pd-ctl", "tikv-ctl siz", "tikv-ctl raft -h"})
  void lazyCommandTreePrintsTheSameAsTheFullOne(String call) {
    String[] words = call.split(" ");
    assertThat(CommandRun.of(Main.commandLineFor(words), words))
        .isEqualTo(CommandRun.of(Main.commandLine(), words));
  }

  @Test
  void unknownFlagIsAUsageError() {
    assertThat(CommandRun.of("tikv-server", "--teleport").exitCode()).isEqualTo(2);
    assertThat(CommandRun.of("playground", "--stores", "0").exitCode()).isEqualTo(2);
    assertThat(CommandRun.of("tikv-server", "-V").out()).startsWith("Rutile ");
  }

  private Path config(String text) throws IOException {
    return Files.writeString(directory.resolve("config.toml"), text);
  }
}
