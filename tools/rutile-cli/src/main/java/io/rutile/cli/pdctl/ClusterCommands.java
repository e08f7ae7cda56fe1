package io.rutile.cli.pdctl;

import io.rutile.base.text.Texts;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Subcommands for members, health, keyspaces, safe points, hotspots and the cluster as a whole. */
final class ClusterCommands {
  private static final String V1 = "/pd/api/v1";
  private static final String KEYSPACES = "/pd/api/v2/keyspaces";
  private static final String CONTROLLER = "/resource-manager/api/v1/config/controller";
  private static final int LOGICAL_BITS = 18;

  private ClusterCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add("cluster", "", "show cluster information", (pd, args) -> pd.get(V1 + "/cluster"))
        .add(
            "cluster status",
            "",
            "show the cluster status",
            (pd, args) -> pd.get(V1 + "/cluster/status"))
        .add(
            "health",
            "",
            "show the health of all PD members",
            (pd, args) -> pd.getFromMember(V1 + "/health"))
        .add("ping", "", "measure the round-trip time to PD", (pd, args) -> ping(pd))
        .add("member", "", "show all PD members", (pd, args) -> pd.getFromMember(V1 + "/members"))
        .add("member leader show", "", "show the PD leader", (pd, args) -> pd.get(V1 + "/leader"))
        .add(
            "member leader resign",
            "",
            "make the PD leader resign",
            (pd, args) -> pd.post(V1 + "/leader/resign", Map.of()))
        .add(
            "member leader transfer",
            "<name>",
            "transfer PD leadership to a member",
            (pd, args) -> pd.post(V1 + "/leader/transfer/" + PdHttp.encode(args.text(0)), Map.of()))
        .add(
            "member leader_priority",
            "<name> <priority>",
            "set a member's leader priority; the highest is preferred",
            (pd, args) ->
                pd.post(
                    V1 + "/members/name/" + PdHttp.encode(args.text(0)),
                    Map.of("leader-priority", args.number(1))))
        .add(
            "member delete name",
            "<name>",
            "remove a PD member by name",
            (pd, args) -> pd.delete(V1 + "/members/name/" + PdHttp.encode(args.text(0))))
        .add(
            "member delete id",
            "<id>",
            "remove a PD member by ID",
            (pd, args) -> pd.delete(V1 + "/members/id/" + args.text(0)))
        .add(
            "log",
            "<level>",
            "set the log level of the PD member",
            (pd, args) -> pd.post(V1 + "/admin/log", args.text(0)))
        .add(
            "tso",
            "<timestamp>",
            "parse a TSO into its physical and logical time",
            (pd, args) -> tso(args.number(0)))
        .add(
            "min-resolved-ts",
            "",
            "show the cluster's minimum resolved ts",
            (pd, args) -> pd.get(V1 + "/min-resolved-ts"))
        .add(
            "service-gc-safepoint",
            "",
            "show the GC safe point and all service safe points",
            (pd, args) -> pd.get(V1 + "/gc/safepoint"))
        .add(
            "service-gc-safepoint delete",
            "<service>",
            "delete a service's GC safe point",
            (pd, args) -> pd.delete(V1 + "/gc/safepoint/" + PdHttp.encode(args.text(0))))
        .add(
            "resource-manager config controller show",
            "",
            "show the resource controller's configuration, including request unit costs",
            (pd, args) -> pd.get(CONTROLLER))
        .add(
            "resource-manager config controller set",
            "<key> <value>",
            "set a resource controller configuration item",
            (pd, args) -> pd.post(CONTROLLER, Map.of(args.text(0), numberOrText(args.text(1)))))
        .add("label", "", "show all store labels", (pd, args) -> pd.get(V1 + "/labels"))
        .add(
            "label store",
            "<key> [<value>]",
            "show the stores that have a label",
            (pd, args) ->
                pd.get(
                    V1
                        + "/labels/stores?name="
                        + PdHttp.encode(args.text(0))
                        + "&value="
                        + PdHttp.encode(args.text(1, ""))))
        .add(
            "hot read",
            "[<store id>...]",
            "show read hotspots",
            (pd, args) -> showHotRegions(pd, args, "read"))
        .add(
            "hot write",
            "[<store id>...]",
            "show write hotspots",
            (pd, args) -> showHotRegions(pd, args, "write"))
        .add(
            "hot buckets",
            "[<region id>...]",
            "show hot buckets of regions",
            (pd, args) -> pd.get(V1 + "/hotspot/buckets" + idQuery("region_id", args)))
        .add(
            "hot history",
            "<start time> <end time> [<key> <value>...]",
            "show hot region history between two times (RFC 3339 or Unix milliseconds),"
                + " filtered by hot_region_type, region_id, store_id,"
                + " peer_id, is_leader or is_learner",
            ClusterCommands::hotHistory)
        .add(
            "hot store",
            "",
            "show the read and write flow of each store",
            (pd, args) -> pd.get(V1 + "/hotspot/stores"));
    addKeyspaces(table);
  }

  private static Object numberOrText(String value) {
    try {
      return Double.parseDouble(value);
    } catch (NumberFormatException e) {
      return value;
    }
  }

  private static void addKeyspaces(SubcommandTable table) {
    table
        .add(
            "keyspace list",
            "[--limit=N] [--page_token=ID]",
            "list keyspaces",
            (pd, args) ->
                pd.get(
                    KEYSPACES
                        + "?limit="
                        + args.option("limit", "100")
                        + "&page_token="
                        + args.option("page_token", "")))
        .add(
            "keyspace show name",
            "<name>",
            "show a keyspace by name",
            (pd, args) -> pd.get(KEYSPACES + "/" + PdHttp.encode(args.text(0))))
        .add(
            "keyspace show id",
            "<id>",
            "show a keyspace by ID",
            (pd, args) -> pd.get(KEYSPACES + "/id/" + args.number(0)))
        .add(
            "keyspace create",
            "<name> [--config=key=value,...] [--id=ID]",
            "create a keyspace; --id names restored data",
            ClusterCommands::createKeyspace)
        .add(
            "keyspace update-config",
            "<name> --update=key=value,...",
            "update a keyspace's configuration",
            (pd, args) ->
                PdHttp.formatSuccess(
                    pd.send(
                        "PATCH",
                        KEYSPACES + "/" + PdHttp.encode(args.text(0)) + "/config",
                        Map.of("config", parsePairs(args.option("update", ""))))))
        .add(
            "keyspace update-state",
            "<name> <state>",
            "set a keyspace's state: enabled, disabled, archived or tombstone",
            (pd, args) ->
                PdHttp.formatSuccess(
                    pd.send(
                        "PUT",
                        KEYSPACES + "/" + PdHttp.encode(args.text(0)) + "/state",
                        Map.of("state", args.text(1)))));
  }

  private static String createKeyspace(PdHttp pd, Arguments arguments) {
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", arguments.text(0));
    body.put("config", parsePairs(arguments.option("config", "")));
    if (!arguments.flag("id")) {
      return pd.post(KEYSPACES, body);
    }
    body.put("id", Arguments.parse(arguments.option("id", "")));
    return pd.post(KEYSPACES + "/id", body);
  }

  private static Map<String, String> parsePairs(String text) {
    Map<String, String> pairs = new LinkedHashMap<>();
    for (String pair : text.split(",")) {
      int equals = pair.indexOf('=');
      if (equals > 0) {
        pairs.put(pair.substring(0, equals), pair.substring(equals + 1));
      }
    }
    return pairs;
  }

  private static String ping(PdHttp pd) {
    pd.send("GET", V1 + "/ping", null);
    return "pong";
  }

  private static String showHotRegions(PdHttp pd, Arguments arguments, String kind) {
    return pd.get(V1 + "/hotspot/regions/" + kind + idQuery("store_id", arguments));
  }

  /** Returns a query string that repeats {@code parameter} for each argument. */
  private static String idQuery(String parameter, Arguments arguments) {
    StringBuilder query = new StringBuilder();
    for (String id : arguments.listFrom(0)) {
      query.append(query.isEmpty() ? '?' : '&').append(parameter).append('=');
      query.append(Arguments.parse(id));
    }
    return query.toString();
  }

  private static String hotHistory(PdHttp pd, Arguments arguments) {
    if (arguments.count() % 2 != 0) {
      throw arguments.usageError();
    }
    Map<String, Object> request = new LinkedHashMap<>();
    request.put("start_time", Arguments.epochMillis(arguments.text(0)));
    request.put("end_time", Arguments.epochMillis(arguments.text(1)));
    for (int i = 2; i < arguments.count(); i += 2) {
      String key = arguments.text(i);
      String field =
          switch (key) {
            case "hot_region_type" -> key;
            case "region_id", "store_id", "peer_id", "is_leader", "is_learner" -> key + "s";
            default -> throw arguments.usageError();
          };
      request.put(field, List.of(arguments.text(i + 1).split(",")));
    }
    return PdHttp.prettyPrint(pd.send("GET", V1 + "/hotspot/regions/history", request));
  }

  private static String tso(long timestamp) {
    Instant physical = Instant.ofEpochMilli(timestamp >>> LOGICAL_BITS);
    long logical = timestamp & ((1L << LOGICAL_BITS) - 1);
    return Texts.format("system:  %s%nlogic:   %d", physical.atOffset(ZoneOffset.UTC), logical);
  }
}
