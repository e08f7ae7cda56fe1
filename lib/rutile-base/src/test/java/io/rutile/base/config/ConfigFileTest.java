package io.rutile.base.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rutile.base.testing.Seeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.tomlj.Toml;
import org.tomlj.TomlParseResult;
import org.tomlj.TomlVersion;

class ConfigFileTest {
  @Test
  void replacesAValueAndKeepsTheRest() {
    String text = "# mine\ncounter = 7 # lucky\n\n[net]\nmax-message = \"1MB\"\nother = 1\n";
    assertThat(set(text, "counter", "8"))
        .isEqualTo("# mine\ncounter = 8 # lucky\n\n[net]\nmax-message = \"1MB\"\nother = 1\n");
    assertThat(set(text, "net.max-message", "\"2MB\""))
        .isEqualTo(text.replace("\"1MB\"", "\"2MB\""));
  }

  @Test
  void replacesDottedKeys() {
    assertThat(set("net.max-message = '1MB'\n", "net.max-message", "\"2MB\""))
        .isEqualTo("net.max-message = \"2MB\"\n");
  }

  @Test
  void insertsANewKeyIntoItsSection() {
    String text = "[net]\nother = 1\n[net.limits]\nlow = 1\n";
    assertThat(set(text, "net.max-message", "\"2MB\""))
        .isEqualTo("[net]\nother = 1\nmax-message = \"2MB\"\n[net.limits]\nlow = 1\n");
    assertThat(set(text, "counter", "8")).isEqualTo("counter = 8\n" + text);
    assertThat(set(text, "log.level", "\"warn\"")).isEqualTo(text + "\n[log]\nlevel = \"warn\"\n");
    assertThat(set("", "log.level", "\"warn\"")).isEqualTo("[log]\nlevel = \"warn\"\n");
  }

  @Test
  void refusesToEditAnInvalidFile() {
    assertThatThrownBy(() -> set("a = 1\n[net\n", "a", "2"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("x.toml:2: ");
    assertThatThrownBy(() -> set("net = 1\n", "net.a", "2"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("cannot set net.a");
  }

  @Seeds(5)
  void editChangesOnlyTheGivenKeyInAnyTomlStyle(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    for (int file = 0; file < 40; file++) {
      String text = randomFile(random);
      long comments = text.chars().filter(c -> c == '#').count();
      Map<String, Object> expected = load(text);
      for (int change = 0; change < 5; change++) {
        String key =
            pick(random, "", "gc.", "gc.cf.", "log.", "log.cf.", "log.new.")
                + pick(random, "a", "b", "c");
        String value =
            pick(random, "7", "1.5", "1.0E-5", "true", "\"8MB\"", "'C:\\é \"'", "['x', 'y']");
        expected.putAll(load(key + " = " + value));
        text = set(text, key, value);
        assertThat(load(text)).as(text).isEqualTo(expected);
        assertThat(text.chars().filter(c -> c == '#').count()).as(text).isEqualTo(comments);
      }
    }
  }

  private static String randomFile(SplittableRandom random) {
    String text = pick(random, "", "# note\n", "a = [\n  1,\n]\n", "b = '''\n[gc]\na = 1\n'''\n");
    for (String table : List.of("gc", "log")) {
      String section =
          pick(
                  random,
                  "",
                  "T.a = 1 # it's so\n",
                  "\"T\" . cf.'a'=1\n",
                  "T = {}\n",
                  "T = { a = 1, cf = { b = 2 } }\n",
                  "T = { cf.a = 1 } # inline\n",
                  "[T]\n",
                  "[ 'T' ] # header\n\ta = 1\n\tcf.b = 2\n",
                  "[T.cf]\na = 1\n",
                  "[T.cf]\n[T]\n# a = 2\n",
                  "[T]\ncf = { a = 1 }\n")
              .replace("T", table);
      text = section.startsWith("[") ? text + section : section + text;
    }
    text = random.nextBoolean() ? text : text.stripTrailing();
    return pick(random, "", "\uFEFF") + text.replace("\n", pick(random, "\n", "\r\n"));
  }

  /** Parses the text as TOML 1.0, the version that TiKV and deployment tools read. */
  private static Map<String, Object> load(String text) {
    TomlParseResult toml = Toml.parse(TomlText.stripBom(text), TomlVersion.V1_0_0);
    assertThat(toml.errors()).as(text).isEmpty();
    Map<String, Object> values = new HashMap<>();
    for (String key : toml.dottedKeySet()) {
      values.put(key, toml.isArray(key) ? toml.getArray(key).toList() : toml.get(key));
    }
    return values;
  }

  private static String pick(SplittableRandom random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private static String set(String text, String key, String value) {
    return ConfigFile.edit("x.toml", text, Map.of(key, value));
  }

  @Test
  void writesTheFile(@TempDir Path dir) throws Exception {
    Path file = dir.resolve("x.toml");
    ConfigFile.set(file, Map.of("counter", "8"), _ -> {});
    ConfigFile.set(file, Map.of("counter", "9"), _ -> {});
    assertThatThrownBy(() ->
            ConfigFile.set(
                file,
                Map.of("counter", "10"),
                _ -> {
                  throw new ConfigException("too large");
                }))
        .hasMessageContaining("too large");
    assertThat(Files.readString(file)).isEqualTo("counter = 9\n");
    assertThat(dir).isDirectoryContaining(p -> p.endsWith("x.toml"));
    assertThat(dir.toFile().list()).hasSize(1);
  }
}
