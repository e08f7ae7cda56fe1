package io.rutile.cli.kv;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class KvCommandTest {
  private static OneNode cluster;

  private byte[] stdin = {};
  private boolean terminal;
  private final ByteArrayOutputStream stdout = new ByteArrayOutputStream();
  private final StringWriter stderr = new StringWriter();

  @BeforeAll
  static void startCluster(@TempDir Path directory) {
    cluster = OneNode.start(directory, Map.of());
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  private int exitCode(OutputStream out, String line) {
    List<String> arguments = new ArrayList<>(List.of(line.split(" ")));
    arguments.addAll(1, List.of("--pd", cluster.endpoint(), "--timeout", "120"));
    Streams streams = new Streams(new ByteArrayInputStream(stdin), out, descriptor -> terminal);
    return new CommandLine(new KvCommand(streams))
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setErr(new PrintWriter(stderr))
        .execute(arguments.toArray(String[]::new));
  }

  private String kv(String line) {
    stdout.reset();
    assertThat(exitCode(stdout, line)).as(stderr::toString).isZero();
    return stdout.toString(UTF_8);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --raw"})
  void writesReadsScansAndDeletes(String mode) {
    kv("put a/1 one" + mode);
    kv("put a/2\\x1b two\\n\\xff -i escaped" + mode);
    kv("put 612f33 33 -i hex" + mode);

    assertThat(kv("get a/1" + mode)).isEqualTo("one\n");
    assertThat(kv("get a/1 -o json" + mode)).isEqualTo("{\"key\":\"a/1\",\"value\":\"one\"}\n");
    assertThat(kv("scan a/" + mode)).isEqualTo("a/1\tone\na/2\\x1b\ttwo\\x0a\\xff\na/3\t3\n");
    assertThat(kv("scan a/ --reverse --limit 1 -o hex" + mode)).isEqualTo("612f33\t33\n");
    assertThat(kv("scan --from a/2 --to a/3 --keys-only" + mode)).isEqualTo("a/2\\x1b\n");

    kv("delete a/1" + mode);
    assertThat(exitCode(stdout, "get a/1" + mode)).isEqualTo(KvSubcommand.NOT_FOUND);
    kv("put a0 outside" + mode);
    kv("delete a/ --prefix" + mode);
    assertThat(kv("scan a" + mode)).isEqualTo("a0\toutside\n");
  }

  @Test
  void aValueFromStdinComesBackByteForByte() {
    stdin = new byte[1 << 20];
    new Random(1).nextBytes(stdin);
    kv("put blob");

    kv("get blob --binary");

    assertThat(stdout.toByteArray()).isEqualTo(stdin);
  }

  @Test
  void acceptsAndPrintsTuples() {
    kv("put (\"t\",10) (\"tea\",2.5) -i tuple");
    kv("put (\"t\",9) text -i tuple");
    kv("put (\"t\\x00\",1) sibling -i tuple");

    assertThat(kv("scan (\"t\") -i tuple -o tuple"))
        .isEqualTo("(\"t\", 9)\ttext\n(\"t\", 10)\t(\"tea\", 2.5)\n");
    kv("delete (\"t\") --prefix -i tuple");
    assertThat(kv("scan \\x02t -i escaped -o tuple")).isEqualTo("(\"t\\x00\", 1)\tsibling\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --raw"})
  void importsWhatItExported(String mode, @TempDir Path directory) {
    kv("put e/1 one" + mode);
    kv("put e/2 \\xff -i escaped" + mode);
    String lines = "{\"key\":\"e/1\",\"value\":\"one\"}\n{\"key\":\"e/2\",\"value_hex\":\"ff\"}\n";
    Path file = directory.resolve("e.jsonl");
    String resumable = " --checkpoint " + directory.resolve("checkpoint") + mode;

    assertThat(kv("export e/" + mode)).isEqualTo(lines);
    kv("export e/ --file " + file + resumable);
    kv("delete e/1 --to e/2" + mode);
    assertThat(kv("scan e/ --keys-only" + mode)).isEqualTo("e/2\n");
    kv("import " + file + resumable);

    assertThat(kv("scan e/ -o json" + mode)).isEqualTo(lines);
    assertThat(stderr.toString()).contains("Exported 2 keys", "Imported 2 keys.");
    stdin = (lines + "oops").getBytes(UTF_8);
    assertThat(exitCode(stdout, "import" + mode)).isEqualTo(1);
    assertThat(stderr.toString()).contains("line 3: ", "Lines 1 to 2 were written.");
  }

  @Test
  void anEmptyExportSaysSoAndHintsAtTuples() {
    kv("put (\"tix\",1) sold -i tuple");

    assertThat(kv("export (\"tix\") -i tuple")).contains("sold");
    assertThat(stderr.toString()).doesNotContain("No keys matched");
    assertThat(kv("export (\"none\") -i tuple")).isEmpty();
    assertThat(stderr.toString()).contains("No keys matched").doesNotContain("-i tuple");
    assertThat(kv("export tix")).isEmpty();
    assertThat(stderr.toString()).contains("'(\"name\")' -i tuple");
  }

  @Test
  void printsACounterInHex() {
    try (Rutile db = Rutile.connect(cluster.endpoint())) {
      db.update(tx -> tx.add(Bytes.of("counter"), 42));
    }
    assertThat(kv("get counter -o hex")).isEqualTo("000000000000002a\n");
  }

  @Test
  void readsAtAnEarlierTimestamp() {
    try (Rutile db = Rutile.connect(cluster.endpoint())) {
      kv("put past old");
      long before = db.timestamp();
      kv("put past new");
      assertThat(kv("get past --at " + before)).isEqualTo("old\n");
    }
  }

  @Test
  void watchReplaysChangesSinceATimestamp() {
    try (Rutile db = Rutile.connect(cluster.endpoint())) {
      long before = db.timestamp();
      kv("put w/1 one");
      kv("put x unwatched");
      kv("delete w/1");

      assertThat(kv("watch w/ --limit 2 --since " + before))
          .matches("\\d+\tput\tw/1\tone\n\\d+\tdelete\tw/1\n");
    }
  }

  @Test
  void aWatchWithALimitEndsBetweenCommits() {
    try (Rutile db = Rutile.connect(cluster.endpoint())) {
      long before = db.timestamp();
      db.update(
          txn -> Stream.of("c/1", "c/2", "c/3").map(Bytes::of).forEach(key -> txn.put(key, key)));
      kv("put c/4 next");

      assertThat(kv("watch c/ --limit 2 --since " + before).lines())
          .map(line -> line.substring(line.lastIndexOf('\t') + 1))
          .containsExactly("c/1", "c/2", "c/3");
    }
  }

  @Test
  void aRawPrefixDeleteLeavesTransactionalValuesAlone() {
    String value = "v".repeat(1000);
    kv("put mixed/long " + value);
    kv("put mixed/raw-key-of-some-length 1 --raw");

    assertThat(exitCode(stdout, "delete mixed/ --raw --prefix")).isEqualTo(1);
    assertThat(stderr.toString()).contains("transactional key mixed/long");
    assertThat(kv("get mixed/raw-key-of-some-length --raw")).isEqualTo("1\n");

    kv("delete mixed/r --raw --prefix");
    assertThat(kv("scan mixed/r --raw")).isEmpty();
    assertThat(kv("get mixed/long")).isEqualTo(value + "\n");
  }

  @Test
  void twoDashesEndTheOptions() {
    kv("put -- -hello -V");

    assertThat(kv("get -- -hello")).isEqualTo("-V\n");
  }

  @ParameterizedTest
  @CsvSource({"Broken pipe, 141", "No space left on device, 1"})
  void aFailedWriteToStdoutIsNotASuccess(String error, int expected) {
    kv("put pipe value");
    OutputStream broken =
        new OutputStream() {
          @Override
          public void write(int b) throws IOException {
            throw new IOException(error);
          }
        };

    assertThat(exitCode(broken, "scan pipe")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "get k --binary | does not write to a terminal",
        "get xyz -i hex | not valid hexadecimal",
        "get \\q -i escaped | invalid escape",
        "get k\uFFFD | not valid UTF-8",
        "get k --raw --at 1 | no history",
        "put k v --ttl 5 | --ttl needs --raw",
        "put k v --ttl 1h30m | --ttl needs --raw",
        "put k v --raw --ttl 1500ms | not a whole number of seconds",
        "put k v --raw --ttl soon | not a duration",
        "put k v --raw --ttl 99999d | is too long",
        "get k --raw --at 2026-01-31T12:00:00Z | no history",
        "get k --at yesterday | a time with its zone",
        "delete  --prefix | must not be empty",
        "scan --from b --to a | must not be above",
        "scan a --to b | either a prefix",
        "get (1 -i tuple | expected a comma",
        "get (tea) -i tuple | at character 2",
        "get () -i tuple | must not be empty",
        "delete b --to a | must not be above",
        "export --checkpoint c | needs --file",
        "export --raw --at 1 | no history",
        "import | redirect stdin",
        "watch --raw | cannot be watched",
        "scan --limit 0 | must be positive"
      })
  void invalidArgumentsAreUsageErrors(String line, String message) {
    terminal = true;

    assertThat(exitCode(stdout, line)).isEqualTo(2);
    assertThat(stderr.toString()).contains(message);
    assertThat(stdout.size()).isZero();
  }
}
