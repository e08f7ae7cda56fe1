package io.rutile.verify.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.clock.Clock;
import io.rutile.base.config.ConfigItem;
import io.rutile.base.config.ConfigMapper;
import io.rutile.base.config.OtherKeys;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.cli.Main;
import io.rutile.pd.PdServer;
import io.rutile.pd.PdServerConfig;
import io.rutile.pd.config.PdFile;
import io.rutile.rpc.http.Router;
import io.rutile.server.config.TikvConfig;
import io.rutile.server.metadata.MetadataRoute;
import io.rutile.server.status.DashboardRoutes;
import io.rutile.server.status.LoadSampler;
import io.rutile.server.status.OnlineConfig;
import io.rutile.server.status.Readiness;
import io.rutile.server.status.ScrubRoutes;
import io.rutile.server.status.StatusRoutes;
import io.rutile.verify.pairs.Change;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Checks the generated pages in {@code docs/reference} against the code. {@code -Drewrite=true}
 * regenerates them instead.
 */
class ReferencePagesTest {
  private static final Path FOLDER = Path.of("../../docs/reference");

  /**
   * These tools have many subcommands, which follow the original tools and are listed by name only.
   */
  private static final Set<String> CONTROL_TOOLS = Set.of("pd-ctl", "tikv-ctl");

  @Test
  void rpcs() throws Exception {
    check(
        "rpcs.md",
        "gRPC services",
        "An RPC that is not served returns `UNIMPLEMENTED`. See also the"
            + " [known differences](../compatibility.md).\n"
            + RpcReference.tables());
  }

  @Test
  void pairs() throws IOException {
    check("pairs.md", "Features in combination", PairsReference.page());
  }

  @Test
  void everyRpcThatChangesDataHasARowInThePairTable() throws Exception {
    List<String> mutatingRpcs = new ArrayList<>();
    RpcReference.servedRpcs()
        .forEach((service, rpcs) ->
            rpcs.stream()
                .filter(rpc -> !RpcReference.isPdOrDiagnosticsService(service))
                .filter(rpc -> !PairsReference.changesNoRows(service, rpc))
                .forEach(mutatingRpcs::add));
    assertThat(mutatingRpcs)
        .as("RPCs of a store: name each in a Change, or in PairsReference if it changes no rows")
        .hasSameElementsAs(Stream.of(Change.values()).flatMap(row -> row.rpcs().stream()).toList());
  }

  @Test
  void httpPaths(@TempDir Path directory) throws Exception {
    try (PdServer pd = PdServer.start(PdServerConfig.single("pd", directory, "127.0.0.1", 0))) {
      check(
          "http.md",
          "HTTP paths",
          "`{}` stands for a path parameter.\n"
              + routes("A store's status port", statusRoutes().describe())
              + routes("PD's client port", pd.httpRoutes()));
    }
  }

  @Test
  void storeSettings() throws IOException {
    check("store-settings.md", "Store settings", settings(TikvConfig.mapper(), "TiKV", true));
  }

  @Test
  void pdSettings() throws IOException {
    check("pd-settings.md", "PD settings", settings(PdFile.mapper(), "PD", false));
  }

  @Test
  void commands() throws IOException {
    StringBuilder page = new StringBuilder("Flags take precedence over the configuration file.\n");
    Main.commandLine().getSubcommands().values().stream()
        .distinct()
        .forEach(command -> describe(command, page));
    check("commands.md", "Commands and flags", page.toString());
  }

  private static String routes(String title, List<String> routes) {
    StringBuilder list = new StringBuilder("\n## " + title + "\n\n");
    routes.forEach(route -> list.append("- `").append(route).append("`\n"));
    return list.toString();
  }

  /**
   * Renders a settings page. {@code markOnline} is false for PD, whose settings are changed through
   * {@code pd-ctl config} and do not declare whether they can change online.
   */
  private static String settings(ConfigMapper<?> mapper, String original, boolean markOnline) {
    StringBuilder page =
        new StringBuilder(
            "Keys of the TOML file given by `--config`. A derived default depends on the machine or"
                + " on other settings."
                + (markOnline ? " An online setting can change while the store runs.\n" : "\n"));
    Map<String, List<ConfigItem>> sections = new TreeMap<>();
    mapper
        .items()
        .forEach(
            item -> sections.computeIfAbsent(item.section(), _ -> new ArrayList<>()).add(item));
    sections.forEach((section, items) -> {
      page.append("\n## ").append(section.isEmpty() ? "Top level" : "`[" + section + "]`");
      page.append("\n\n| key | default | allowed | description |\n|---|---|---|---|\n");
      for (ConfigItem item : items) {
        page.append(
            row(
                "`" + item.name() + "`" + (markOnline && item.online() ? " (online)" : ""),
                item.defaultValue() == null ? "derived" : "`" + item.defaultValue() + "`",
                item.allowed(),
                item.about()));
      }
    });
    page.append(
        "\n## Other keys of " + original + "\n\n| key | handling | note |\n|---|---|---|\n");
    for (OtherKeys.Entry other : mapper.otherKeys().entries()) {
      String handling =
          switch (other.type()) {
            case "refused" -> "refused";
            case "renamed" -> "renamed to";
            default -> "ignored with a warning";
          };
      page.append(row("`" + other.key() + "`", handling, other.note()));
    }
    return page.toString();
  }

  private static void describe(CommandLine command, StringBuilder page) {
    CommandSpec spec = command.getCommandSpec();
    if (spec.usageMessage().hidden()) {
      return;
    }
    page.append("\n## `" + spec.qualifiedName() + "`\n\n" + summary(spec) + "\n");
    List<ArgSpec> arguments =
        spec.args().stream()
            .filter(arg ->
                !(arg instanceof OptionSpec flag && (flag.usageHelp() || flag.versionHelp())))
            .toList();
    if (!arguments.isEmpty()) {
      page.append("\n| argument | description |\n|---|---|\n");
    }
    for (ArgSpec argument : arguments) {
      String names =
          argument instanceof OptionSpec flag
              ? String.join("`, `", flag.names())
              : argument.paramLabel();
      page.append(
          row(
              "`" + names + "`",
              argument.hidden() && argument.description().length == 0
                  ? "Accepted and ignored."
                  : String.join(" ", argument.description())));
    }
    List<CommandLine> subcommands = command.getSubcommands().values().stream().distinct().toList();
    if (!CONTROL_TOOLS.contains(spec.name())) {
      subcommands.forEach(subcommand -> describe(subcommand, page));
    } else if (!subcommands.isEmpty()) {
      page.append("\n| subcommand | description |\n|---|---|\n");
      subcommands.forEach(child ->
          page.append(row("`" + child.getCommandName() + "`", summary(child.getCommandSpec()))));
    }
  }

  private static String summary(CommandSpec spec) {
    return String.join(" ", spec.usageMessage().description()).replace("%n", " ");
  }

  private static String row(String... cells) {
    return Stream.of(cells)
        .map(cell -> cell.replace("|", "\\|"))
        .collect(Collectors.joining(" | ", "| ", " |\n"));
  }

  /** The status routes of a store, built on stubs that are never called. */
  private static Router statusRoutes() {
    OnlineConfig stubConfig =
        new OnlineConfig() {
          @Override
          public Object tree() {
            return Map.of();
          }

          @Override
          public void change(Map<String, String> items, boolean persist) {}

          @Override
          public void reload() {}

          @Override
          public List<ConfigItem> items() {
            return List.of();
          }

          @Override
          public Map<String, @Nullable Object> values() {
            return Map.of();
          }

          @Override
          public Map<String, @Nullable Object> defaults() {
            return Map.of();
          }
        };
    MetricRegistry metrics = new MetricRegistry();
    Router router =
        new StatusRoutes(metrics, new Readiness(), stubConfig, id -> Optional.empty(), () -> "")
            .router();
    new ScrubRoutes(() -> null).addTo(router);
    new MetadataRoute(null, Clock.system()).addTo(router);
    LoadSampler load = new LoadSampler(Clock.system(), metrics);
    new DashboardRoutes(Clock.system(), load, stubConfig, Map::of, Optional::empty, () -> null)
        .addTo(router);
    return router;
  }

  private static void check(String name, String title, String body) throws IOException {
    String expected = "# " + title + "\n\n<!-- Generated by ReferencePagesTest. -->\n\n" + body;
    Path page = FOLDER.resolve(name);
    if (Boolean.getBoolean("rewrite")) {
      Files.createDirectories(FOLDER);
      Files.writeString(page, expected);
    }
    assertThat(Files.readAllLines(page))
        .as(
            "%s differs from the code; if that is intended, run bin/test ReferencePagesTest -Drewrite=true",
            page)
        .containsExactlyElementsOf(expected.lines().toList());
  }
}
