package io.rutile.base.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.rutile.base.error.ErrorCodes;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigMapperTest {
  private static final OtherKeys OTHERS =
      OtherKeys.read(
          new ByteArrayInputStream(
              """
              # accepted for the sake of old files
              net.old-threads | integer | one event loop serves all
              backup.* | any | there is no backup
              net.extra.depth | size | nothing is that deep
              counter-mode | refused | counter counts always
              version-of-old | renamed | version
              """
                  .getBytes(StandardCharsets.UTF_8)));

  private final ConfigMapper<SampleConfig> mapper = SampleConfig.mapper(OTHERS);

  @Test
  void omittedSettingsHaveTheirDefaults() {
    assertThat(mapper.parse("x.toml", "")).isEqualTo(SampleConfig.defaults());
  }

  @Test
  void readsEveryKindOfSetting() {
    SampleConfig config =
        mapper.parse(
            "x.toml",
            """
            data-dir = "/data"
            counter = 100
            version = 2
            [net]
            max-message = "1MB"
            keep-alive = "1m30s"
            compression = "gzip"
            endpoints = ["a:1", "b:2"]
            old-threads = 4
            [net.limits]
            threads = 3
            low = 8
            ratio = 1
            [net.labels]
            zone = "z1"
            "host.name" = "h"
            [net.extra]
            depth = "1KB"
            [near]
            age = 1500
            [far]
            size = 77
            [backup]
            anything = { goes = [1, 2] }
            """);
    assertThat(config)
        .isEqualTo(
            new SampleConfig(
                "/data",
                new SampleConfig.Net(
                    new ReadableSize(1 << 20),
                    new ReadableDuration(Duration.ofSeconds(90)),
                    "gzip",
                    new SampleConfig.Limits(3, 8, 10, 1, false),
                    Map.of("zone", "z1", "host.name", "h"),
                    List.of("a:1", "b:2")),
                100,
                2,
                new SampleConfig.CacheLimits(2 << 10, Duration.ofMillis(1500)),
                new SampleConfig.CacheLimits(77, Duration.ofSeconds(1))));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "counter = 'many' | x.toml:1: counter = \"many\": expected an integer from 1 to 100",
        "counter = 101 | x.toml:1: counter = 101: expected an integer from 1 to 100",
        "counter = 5000000000 | x.toml:1: counter = 5000000000: expected an integer from 1 to 100",
        "version = 3 | x.toml:1: version = 3: expected one of 1, 2",
        "data-dir = 1 | x.toml:1: data-dir = 1: expected a string",
        "net.max-message = '8XB' | x.toml:1: net.max-message = \"8XB\": expected a size such as"
            + " \"8MB\" from 1KB to 1GB",
        "net.keep-alive = '2h' | x.toml:1: net.keep-alive = \"2h\": expected a duration such as"
            + " \"10s\", at most 1h",
        "net.keep-alive = 10 | x.toml:1: net.keep-alive = 10: expected a duration such as \"10s\","
            + " at most 1h",
        "net.limits.threads = 0 | x.toml:1: net.limits.threads = 0: expected an integer, at least"
            + " 1",
        "net.endpoints = ['a', 1] | x.toml:1: net.endpoints = [\"a\", 1]: expected a list of"
            + " strings",
        "net.labels = { zone = 1 } | x.toml:1: net.labels = a table: expected a table of strings",
        "net = 1 | x.toml:1: net = 1: expected a section, [net]",
        "conter = 1 | x.toml:1: conter = 1: unknown setting; did you mean counter?",
        "net.compresion = 'gzip' | x.toml:1: net.compresion = \"gzip\": unknown setting; did you"
            + " mean"
            + " net.compression?",
        "nonsense = true | x.toml:1: nonsense = true: unknown setting",
        "[nett] | x.toml:1: unknown section [nett]; did you mean [net]?",
        "counter-mode = 'x' | x.toml:1: counter-mode is not supported and cannot be ignored:"
            + " counter counts always",
        "net.old-threads = 'x' | x.toml:1: net.old-threads = \"x\": expected an integer",
        "net.extra.depth = 'x' | x.toml:1: net.extra.depth = \"x\": expected a size such as"
            + " \"8MB\"",
        "net.extra.width = 1 | x.toml:1: net.extra.width = 1: unknown setting; did you mean"
            + " net.extra.depth?",
        "net.limits.low = 11 | x.toml:1: [net.limits]: low = 11 must not be above high = 10"
      })
  void errorsNameTheLocationKeyValueAndAllowedValues(String toml, String message) {
    assertThatThrownBy(() -> mapper.parse("x.toml", toml))
        .isInstanceOf(ConfigException.class)
        .hasMessage(message);
  }

  @Test
  void reportsAllProblemsWithTheirLines() {
    ConfigException error =
        catchThrowableOfType(
            ConfigException.class,
            () -> mapper.parse("x.toml", "counter = 0\n\n[net]\nkeep-alive = 'soon'\nx = 1\n"));
    assertThat(error.getMessage().lines())
        .containsExactly(
            "x.toml:1: counter = 0: expected an integer from 1 to 100",
            "x.toml:4: net.keep-alive = \"soon\": expected a duration such as \"10s\", at most 1h",
            "x.toml:5: net.x = 1: unknown setting");
    assertThat(error.code()).isEqualTo(ErrorCodes.SERVER_CONFIG);
  }

  @Test
  void startupIgnoresUnknownKeysWithAWarning() {
    List<String> warnings = new ArrayList<>();
    SampleConfig config =
        mapper
            .parse(
                "x.toml",
                "\uFEFFcounter = 7\nconter = 1\nversion-of-old = 2\n[net]\nold-threads = 4\n"
                    + "compression = 'GZIP'\n[backup]\nnum-threads = 2\n",
                warnings::add)
            .config();
    assertThat(config.counter()).isEqualTo(7);
    assertThat(config.version()).as("set by its older name").isEqualTo(2);
    assertThat(config.net().compression()).isEqualTo("gzip");
    assertThat(warnings)
        .containsExactly(
            "x.toml: ignored settings: net.old-threads (one event loop serves all)",
            "x.toml: ignored settings: backup.num-threads (there is no backup)",
            "x.toml:2: conter = 1: unknown setting; did you mean counter? (ignored)");
  }

  @Test
  void theCurrentNameOverridesAFormerOne() {
    assertThat(mapper.parse("x.toml", "version = 1\nversion-of-old = 2\n").version()).isEqualTo(1);
  }

  @Test
  void rejectsInvalidToml(@TempDir Path dir) throws Exception {
    Path file = Files.writeString(dir.resolve("x.toml"), "counter = 1\ncounter =\n");
    assertThatThrownBy(() -> mapper.read(file))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith(file + ":2: ");
    assertThatThrownBy(() -> mapper.read(dir.resolve("missing.toml")))
        .isInstanceOf(ConfigException.class)
        .hasMessage(dir.resolve("missing.toml") + ": no such file");
    Path unclosed = Files.writeString(dir.resolve("open.toml"), "labels = { a = 'b',\0\n[net]\n");
    assertThatThrownBy(() -> mapper.read(unclosed))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith(unclosed + ": invalid TOML");
    Path deep = Files.writeString(dir.resolve("deep.toml"), "counter = " + "[".repeat(100_000));
    assertThatThrownBy(() -> mapper.read(deep))
        .isInstanceOf(ConfigException.class)
        .hasMessageStartingWith(deep + ":");
    Path binary = Files.write(dir.resolve("binary"), new byte[] {(byte) 0xc3, 0x28});
    assertThatThrownBy(() -> mapper.read(binary)).hasMessage(binary + ": not valid UTF-8");
  }

  @Test
  void theSampleFileHoldsTheDefaults() {
    String sample = mapper.sample();
    assertThat(sample)
        .startsWith("\n## Where data lives.\n## A string.\n# data-dir = \"./\"\n")
        .contains("\n[net]\n")
        .contains(
            "## The largest message.\n## A size such as \"8MB\" from 1KB to 1GB."
                + " Can be changed online.\n# max-message = \"10MiB\"\n")
        .contains(
            "## Derived from the available resources or other settings if not set.\n"
                + "# threads = 4\n")
        .doesNotContain("secret");
    String uncommented = sample.replaceAll("(?m)^# ", "").replace("threads = 4", "");
    assertThat(mapper.parse("sample", uncommented)).isEqualTo(SampleConfig.defaults());
    assertThat(mapper.parse("sample", sample)).isEqualTo(SampleConfig.defaults());
  }

  @Test
  void changesOnlyOnlineSettings() {
    SampleConfig changed =
        mapper.change(SampleConfig.defaults(), Map.of("counter", "8", "net.max-message", "2MB"));
    assertThat(changed.counter()).isEqualTo(8);
    assertThat(changed.net().maxMessage()).isEqualTo(new ReadableSize(2 << 20));
    assertThat(mapper.changedKeys(SampleConfig.defaults(), changed))
        .containsExactlyInAnyOrder("counter", "net.max-message");

    assertRejected(
        Map.of("counter", "8", "version", "2"),
        "version cannot be changed online: set it in the configuration file and restart");
    assertRejected(Map.of("counter", "x"), "counter = \"x\": expected an integer from 1 to 100");
    assertRejected(Map.of("countr", "1"), "unknown setting countr; did you mean counter?");
    assertRejected(Map.of("net.limits.high", "1"), "low = 5 must not be above high = 1");
  }

  private void assertRejected(Map<String, String> settings, String message) {
    assertThatThrownBy(() -> mapper.change(SampleConfig.defaults(), settings))
        .isInstanceOf(ConfigException.class)
        .hasMessage(message);
  }

  @Test
  void theCommandLineCanSetOfflineSettings() {
    SampleConfig config =
        mapper.with(SampleConfig.defaults(), Map.of("version", "2", "net.endpoints", "a:1, b:2"));
    assertThat(config.version()).isEqualTo(2);
    assertThat(config.net().endpoints()).containsExactly("a:1", "b:2");
  }

  @Test
  void codeCanOverrideAnySetting() {
    SampleConfig config =
        ConfigRecords.with(
            SampleConfig.defaults(),
            Map.of("near.size", 5, "far.age", Duration.ofNanos(3), "net.limits.secret", true));
    assertThat(config.near().bytes()).isEqualTo(5);
    assertThat(config.far().age()).hasNanos(3);
    assertThat(config.net().limits().secret()).isTrue();
    assertThat(mapper.with(config, Map.of("version", "2")).net().limits().secret()).isTrue();
    assertThatThrownBy(() -> ConfigRecords.with(config, Map.of("near.sise", 5)))
        .hasMessageContaining("near.sise");
  }

  @Test
  void onlyUnsetSettingsAreDerived() {
    Map<String, String> derived = Map.of("net.limits.threads", "8", "counter", "9");
    SampleConfig unset = mapper.draft().with(Map.of("version", "2")).complete(derived);
    assertThat(unset.net().limits().threads()).isEqualTo(8);
    assertThat(unset.counter()).as("counter is not a derived setting").isEqualTo(7);
    Draft<SampleConfig> setInFile = mapper.parse("x.toml", "net.limits.threads = 3", line -> {});
    assertThat(setInFile.complete(derived).net().limits().threads()).isEqualTo(3);
    Draft<SampleConfig> setOnCommandLine = mapper.draft().with(Map.of("net.limits.threads", "4"));
    assertThat(setOnCommandLine.complete(derived).net().limits().threads()).isEqualTo(4);
  }

  @Test
  void theTreeHasTheKeysOfTheFile() {
    Map<String, Object> tree = mapper.tree(SampleConfig.defaults());
    assertThat(tree.keySet())
        .containsExactly("data-dir", "net", "counter", "version", "near", "far");
    assertThat(tree.get("net"))
        .asInstanceOf(org.assertj.core.api.InstanceOfAssertFactories.MAP)
        .containsEntry("max-message", "10MiB")
        .containsEntry("keep-alive", "10s")
        .containsEntry("endpoints", List.of("127.0.0.1:2379"));
    assertThat(tree)
        .hasToString(
            "{data-dir=./, net={max-message=10MiB, keep-alive=10s, compression=none,"
                + " limits={threads=null, low=5, high=10, ratio=0.5}, labels={},"
                + " endpoints=[127.0.0.1:2379]}, counter=7, version=1, near={size=2KiB, age=1s},"
                + " far={size=1KiB, age=1s}}");
  }
}
