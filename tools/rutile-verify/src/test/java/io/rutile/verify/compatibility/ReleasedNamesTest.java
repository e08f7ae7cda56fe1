package io.rutile.verify.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.config.ConfigItem;
import io.rutile.base.config.ConfigMapper;
import io.rutile.base.config.OtherKeys;
import io.rutile.cli.Main;
import io.rutile.cli.pdctl.PdCtlProbe;
import io.rutile.pd.config.PdFile;
import io.rutile.server.config.TikvConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Checks that every command, flag, setting, HTTP path, RPC and metric of a past release still
 * exists. Paths and RPCs are read from the reference pages, which {@link ReferencePagesTest} keeps
 * in sync with the code. {@link DashboardsTest} also checks that a running cluster exports the
 * metrics.
 */
class ReleasedNamesTest {
  private static final Path REFERENCE = Path.of("../../docs/reference");

  @Test
  void commandsAndFlags() throws IOException {
    Set<String> names = new HashSet<>();
    addCommand("rutile", Main.commandLine(), names);
    PdCtlProbe.subcommandsAndFlags().forEach(name -> names.add("rutile pd-ctl " + name));

    assertThat(ReleasedNames.missing("commands", names)).as("removed commands and flags").isEmpty();
  }

  @Test
  void storeSettings() throws IOException {
    checkSettings("store", TikvConfig.mapper());
  }

  @Test
  void pdSettings() throws IOException {
    checkSettings("pd", PdFile.mapper());
  }

  @Test
  void httpPaths() throws IOException {
    Set<String> paths = entries("http.md", "## (?:A )?(\\w+)'s .*", "- `(.+)`");

    assertThat(ReleasedNames.missing("http-paths", paths)).as("removed HTTP paths").isEmpty();
  }

  @Test
  void rpcs() throws IOException {
    Set<String> served =
        entries("rpcs.md", "## `(.+)`", "- \\*\\*(?:Served|Partly served)\\*\\*.*: ([\\w, ]+)");

    assertThat(ReleasedNames.missing("rpcs", served)).as("RPCs no longer served").isEmpty();
  }

  @Test
  void metricsInTheCode() throws Exception {
    assertThat(ReleasedNames.missing("metrics-in-code", MetricLiterals.all()))
        .as("removed metrics")
        .isEmpty();
  }

  /**
   * Skips hidden commands, which are internal. Hidden flags are included, because they exist for
   * users' scripts.
   */
  private static void addCommand(String name, CommandLine command, Set<String> names) {
    if (command.getCommandSpec().usageMessage().hidden()) {
      return;
    }
    names.add(name);
    for (OptionSpec option : command.getCommandSpec().options()) {
      for (String flag : option.names()) {
        names.add(name + " " + flag);
      }
      if (option.type().isEnum()) {
        for (String value : option.completionCandidates()) {
          names.add(name + " " + option.longestName() + "=" + value.toLowerCase(Locale.ROOT));
        }
      }
    }
    command.getSubcommands().forEach((word, sub) -> addCommand(name + " " + word, sub, names));
  }

  /** A key may be renamed, and an ignored key may gain an effect, but not the reverse. */
  private static void checkSettings(String server, ConfigMapper<?> mapper) throws IOException {
    Set<String> effective = new HashSet<>();
    for (ConfigItem item : mapper.items()) {
      effective.add(item.section().isEmpty() ? item.name() : item.section() + "." + item.name());
    }
    Set<String> ignored = new HashSet<>();
    for (OtherKeys.Entry other : mapper.otherKeys().entries()) {
      if (other.isRenamed()) {
        effective.add(other.key());
      } else if (!other.type().equals("refused")) {
        ignored.add(other.key());
      }
    }

    assertThat(ReleasedNames.missing(server + "-settings", effective))
        .as("%s settings that no longer have an effect", server)
        .isEmpty();
    assertThat(ReleasedNames.missing(server + "-ignored-keys", ignored))
        .as("%s keys that are no longer ignored must be settings", server)
        .isSubsetOf(effective);
  }

  /**
   * The entries of a reference page, each preceded by the name of its section. A line may list
   * several.
   */
  private static Set<String> entries(String page, String headingRegex, String entryRegex)
      throws IOException {
    Matcher heading = Pattern.compile(headingRegex).matcher("");
    Matcher entry = Pattern.compile(entryRegex).matcher("");
    Set<String> entries = new HashSet<>();
    String section = "";
    for (String line : Files.readAllLines(REFERENCE.resolve(page))) {
      if (heading.reset(line).matches()) {
        section = heading.group(1);
      } else if (entry.reset(line).matches()) {
        for (String name : entry.group(1).split(", ", -1)) {
          entries.add(section + " " + name);
        }
      }
    }
    return entries;
  }
}
