package io.rutile.cli.pdctl;

import io.rutile.rpc.http.PercentEncoding;
import java.util.LinkedHashMap;
import java.util.Map;

/** Subcommands for schedulers. */
final class SchedulerCommands {
  private static final String SCHEDULERS = "/pd/api/v1/schedulers";
  private static final String SETTINGS = "/pd/api/v1/scheduler-config";

  private static final String GRANT_HOT = "grant-hot-region-scheduler";

  private SchedulerCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add(
            "scheduler show",
            "[--status=paused|disabled]",
            "show schedulers",
            (pd, args) ->
                pd.get(
                    SCHEDULERS
                        + (args.flag("status") ? "?status=" + args.option("status", "") : "")))
        .add(
            "scheduler add",
            "<name> [<store id>]",
            "add a scheduler, or add a store to one",
            SchedulerCommands::add)
        .add(
            "scheduler add scatter-range",
            "<start key> <end key> <name> [--format=raw|encode|hex]",
            "add a scheduler that spreads a key range's regions across stores",
            SchedulerCommands::addRange)
        .add(
            "scheduler add shuffle-hot-region-scheduler",
            "[<limit>]",
            "add a scheduler that moves hot regions at random",
            SchedulerCommands::addShuffleHot)
        .add(
            "scheduler add " + GRANT_HOT,
            "<leader store id> <store id>,...",
            "add a scheduler that moves hot regions to the given stores",
            SchedulerCommands::addGrantHot)
        .add(
            "scheduler remove",
            "<name>[-<store id>]",
            "remove a scheduler, or remove a store from one",
            (pd, args) -> pd.delete(SCHEDULERS + "/" + PdHttp.encode(args.text(0))))
        .add(
            "scheduler pause",
            "<name>|all <duration>",
            "pause a scheduler, for a number of seconds or a duration such as 10m",
            (pd, args) -> pause(pd, args.text(0), Arguments.seconds(args.text(1))))
        .add(
            "scheduler resume",
            "<name>|all",
            "resume a paused scheduler",
            (pd, args) -> pause(pd, args.text(0), 0))
        .add(
            "scheduler describe",
            "<name>",
            "show a scheduler's status and why it creates no operators",
            (pd, args) -> pd.get(SCHEDULERS + "/diagnostic/" + PdHttp.encode(args.text(0))))
        .add(
            "scheduler config",
            "<name> [set|add-store|delete-store <item or store id> [<value>]]",
            "show or change a scheduler's configuration",
            SchedulerCommands::config);
  }

  private static String config(PdHttp pd, Arguments arguments) {
    String path = SETTINGS + "/" + PdHttp.encode(arguments.text(0));
    String action = arguments.text(1, "list");
    int expectedCount =
        switch (action) {
          case "list", "show" -> Math.min(arguments.count(), 2);
          case "set" -> 4;
          default -> 3;
        };
    if (arguments.count() != expectedCount) {
      throw arguments.usageError();
    }
    return switch (action) {
      case "list", "show" -> pd.get(path + "/list");
      case "set" ->
          pd.post(
              path + "/config",
              arguments.text(0).equals(GRANT_HOT)
                  ? grantHot(arguments.text(2), arguments.text(3))
                  : Map.of(arguments.text(2), arguments.text(3)));
      case "add-store" -> pd.post(path + "/config", Map.of("store_id", arguments.number(2)));
      case "delete-store" -> pd.delete(path + "/delete/" + arguments.number(2));
      default -> throw arguments.usageError();
    };
  }

  private static String add(PdHttp pd, Arguments arguments) {
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", arguments.text(0));
    if (arguments.has(1)) {
      body.put("store_id", arguments.number(1));
    }
    return pd.post(SCHEDULERS, body);
  }

  private static String addRange(PdHttp pd, Arguments arguments) {
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", "scatter-range");
    body.put("start_key", key(arguments, 0));
    body.put("end_key", key(arguments, 1));
    body.put("range_name", arguments.text(2));
    return pd.post(SCHEDULERS, body);
  }

  /** Returns a key in the form that PD expects: percent-encoded raw bytes. */
  private static String key(Arguments arguments, int index) {
    return PercentEncoding.encode(arguments.key(arguments.text(index), "raw"));
  }

  private static String addShuffleHot(PdHttp pd, Arguments arguments) {
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", "shuffle-hot-region-scheduler");
    if (arguments.has(0)) {
      body.put("limit", arguments.number(0));
    }
    return pd.post(SCHEDULERS, body);
  }

  private static String addGrantHot(PdHttp pd, Arguments arguments) {
    Map<String, Object> body = new LinkedHashMap<>(grantHot(arguments.text(0), arguments.text(1)));
    body.put("name", GRANT_HOT);
    return pd.post(SCHEDULERS, body);
  }

  private static Map<String, Object> grantHot(String leader, String stores) {
    return Map.of("store-leader-id", leader, "store-id", stores);
  }

  private static String pause(PdHttp pd, String name, long seconds) {
    return pd.post(SCHEDULERS + "/" + PdHttp.encode(name), Map.of("delay", seconds));
  }
}
