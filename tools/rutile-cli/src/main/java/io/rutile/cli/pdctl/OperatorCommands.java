package io.rutile.cli.pdctl;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Subcommands for operators. */
final class OperatorCommands {
  private static final String OPERATORS = "/pd/api/v1/operators";

  private OperatorCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add(
            "operator show",
            "[<kind>]",
            "show pending operators",
            (pd, args) ->
                pd.get(OPERATORS + (args.has(0) ? "?kind=" + PdHttp.encode(args.text(0)) : "")))
        .add(
            "operator check",
            "<region id>",
            "show a region's current or most recent operator",
            (pd, args) -> pd.get(OPERATORS + "/" + args.number(0) + "?object=true"))
        .add(
            "operator history",
            "",
            "show finished operators",
            (pd, args) -> pd.get(OPERATORS + "/records"))
        .add(
            "operator remove",
            "<region id>",
            "cancel a region's operator",
            (pd, args) -> pd.delete(OPERATORS + "/" + args.number(0)))
        .add(
            "operator add transfer-leader",
            "<region id> <to store>",
            "transfer a region's leader to a store",
            (pd, args) -> add(pd, args, "transfer-leader", "region_id", "to_store_id"))
        .add(
            "operator add transfer-peer",
            "<region id> <from store> <to store>",
            "move a region's peer to another store",
            (pd, args) ->
                add(pd, args, "transfer-peer", "region_id", "from_store_id", "to_store_id"))
        .add(
            "operator add transfer-region",
            "<region id> <store>...",
            "move a region's peers to the given stores",
            OperatorCommands::transferRegion)
        .add(
            "operator add add-peer",
            "<region id> <store>",
            "add a voter peer on a store",
            (pd, args) -> add(pd, args, "add-peer", "region_id", "store_id"))
        .add(
            "operator add add-learner",
            "<region id> <store>",
            "add a learner peer on a store",
            (pd, args) -> add(pd, args, "add-learner", "region_id", "store_id"))
        .add(
            "operator add remove-peer",
            "<region id> <store>",
            "remove a region's peer from a store",
            (pd, args) -> add(pd, args, "remove-peer", "region_id", "store_id"))
        .add(
            "operator add remove-damaged-peers",
            "<store>",
            "remove a store's corrupt peers, even if only one intact replica remains",
            (pd, args) -> add(pd, args, "remove-damaged-peers", "store_id"))
        .add(
            "operator add merge-region",
            "<source region> <target region>",
            "merge two adjacent regions",
            (pd, args) -> add(pd, args, "merge-region", "source_region_id", "target_region_id"))
        .add(
            "operator add split-region",
            "<region id> [--policy=scan|approximate|usekey] [--keys=hex,...]",
            "split a region",
            OperatorCommands::split)
        .add(
            "operator add scatter-region",
            "<region id>",
            "scatter a region's peers and leader across stores",
            (pd, args) -> add(pd, args, "scatter-region", "region_id"));
  }

  private static String add(PdHttp pd, Arguments arguments, String name, String... fields) {
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", name);
    for (int i = 0; i < fields.length; i++) {
      body.put(fields[i], arguments.number(i));
    }
    return pd.post(OPERATORS, body);
  }

  private static String transferRegion(PdHttp pd, Arguments arguments) {
    List<Long> stores = arguments.listFrom(1).stream().map(Arguments::parse).toList();
    if (stores.isEmpty()) {
      throw arguments.usageError();
    }
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", "transfer-region");
    body.put("region_id", arguments.number(0));
    body.put("to_store_ids", stores);
    return pd.post(OPERATORS, body);
  }

  private static String split(PdHttp pd, Arguments arguments) {
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", "split-region");
    body.put("region_id", arguments.number(0));
    body.put("policy", arguments.option("policy", "scan"));
    String keys = arguments.option("keys", "");
    body.put("keys", keys.isEmpty() ? List.of() : List.of(keys.split(",")));
    return pd.post(OPERATORS, body);
  }
}
