package io.rutile.cli.pdctl;

import io.rutile.base.text.Texts;
import java.util.Map;

/** Subcommands for PD's configuration. */
final class ConfigCommands {
  private static final String CONFIG = "/pd/api/v1/config";
  private static final String PROPERTY = CONFIG + "/label-property";

  private ConfigCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add(
            "config show",
            "",
            "show the scheduling and replication configuration",
            ConfigCommands::show)
        .add("config show all", "", "show the entire configuration", (pd, args) -> pd.get(CONFIG))
        .add(
            "config show schedule",
            "",
            "show the scheduling configuration",
            (pd, args) -> pd.get(CONFIG + "/schedule"))
        .add(
            "config show replication",
            "",
            "show the replication configuration",
            (pd, args) -> pd.get(CONFIG + "/replicate"))
        .add(
            "config show cluster-version",
            "",
            "show the cluster version (the lowest store version)",
            (pd, args) -> pd.get(CONFIG + "/cluster-version"))
        .add(
            "config show server",
            "",
            "show the PD server configuration",
            (pd, args) -> pd.get(CONFIG + "/pd-server"))
        .add(
            "config show label-property",
            "",
            "show label properties, such as reject-leader",
            (pd, args) -> pd.get(PROPERTY))
        .add(
            "config show replication-mode",
            "",
            "show the replication mode",
            (pd, args) -> pd.get(CONFIG + "/replication-mode"))
        .add(
            "config set",
            "<item> <value>",
            "set a configuration item",
            (pd, args) -> pd.post(CONFIG, Map.of(args.text(0), args.text(1))))
        .add(
            "config set replication-mode",
            "majority|dr-auto-sync [<item> <value>]",
            "set the replication mode or a dr-auto-sync item",
            ConfigCommands::replicationMode)
        .add(
            "config set cluster-version",
            "<version>",
            "set the TiKV version that PD and the stores report",
            (pd, args) ->
                pd.post(CONFIG + "/cluster-version", Map.of("cluster-version", args.text(0))))
        .add(
            "config set label-property",
            "reject-leader <key> <value>",
            "set a label property, to keep leaders off stores with that label",
            (pd, args) -> property(pd, args, "set"))
        .add(
            "config delete label-property",
            "reject-leader <key> <value>",
            "delete a label property, to allow leaders on those stores again",
            (pd, args) -> property(pd, args, "delete"));
  }

  private static String show(PdHttp pd, Arguments arguments) {
    return PdHttp.prettyPrint(
        Texts.format(
            "{\"schedule\": %s, \"replication\": %s}",
            pd.get(CONFIG + "/schedule"), pd.get(CONFIG + "/replicate")));
  }

  private static String replicationMode(PdHttp pd, Arguments arguments) {
    String mode = arguments.text(0);
    Map<String, Object> body =
        arguments.has(1)
            ? Map.of(mode, Map.of(arguments.text(1), arguments.text(2)))
            : Map.of("replication-mode", mode);
    return pd.post(CONFIG + "/replication-mode", body);
  }

  private static String property(PdHttp pd, Arguments arguments, String action) {
    return pd.post(
        PROPERTY,
        Map.of(
            "type", arguments.text(0),
            "action", action,
            "label-key", arguments.text(1),
            "label-value", arguments.text(2)));
  }
}
