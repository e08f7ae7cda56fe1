package io.rutile.cli.pdctl;

import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Subcommands for stores. */
final class StoreCommands {
  private static final String STORE = "/pd/api/v1/store";
  private static final String STORES = "/pd/api/v1/stores";

  private StoreCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add(
            "stores",
            "[--state=Up,Offline,Tombstone] [--jq=QUERY]",
            "show stores",
            (pd, args) -> stores(pd, args))
        .add(
            "store",
            "[<id>] [--state=Up,Offline,Tombstone] [--jq=QUERY]",
            "show all stores, or one by ID",
            StoreCommands::show)
        .add(
            "store delete",
            "<id> [--force]",
            "take a store offline and move its regions to other stores; --force declares its data"
                + " lost, so that an empty store can replace it, and cannot be canceled",
            (pd, args) -> delete(pd, args.number(0), args))
        .add(
            "store delete addr",
            "<address> [--force]",
            "take the store at an address offline and move its regions to other stores",
            (pd, args) -> delete(pd, storeIdByAddress(pd, args.text(0)), args))
        .add(
            "store addr",
            "<address>",
            "show the store at an address",
            (pd, args) -> pd.get(STORE + "/" + storeIdByAddress(pd, args.text(0))))
        .add(
            "store check",
            "up|offline|tombstone|disconnected|down",
            "show stores in the given state",
            (pd, args) -> pd.get(STORES + "/check?state=" + PdHttp.encode(args.text(0))))
        .add(
            "store cancel-delete",
            "<id>",
            "cancel the deletion of an offline store",
            (pd, args) -> pd.post(STORE + "/" + args.number(0) + "/state?state=Up", Map.of()))
        .add(
            "store label",
            "<id> <key>=<value>... [--rewrite]",
            "set a store's labels",
            StoreCommands::label)
        .add(
            "store label delete",
            "<id> <key>",
            "delete a store's label",
            (pd, args) ->
                PdHttp.formatSuccess(
                    pd.send("DELETE", STORE + "/" + args.number(0) + "/label", args.text(1))))
        .add(
            "store weight",
            "<id> <leader> <region>",
            "set a store's leader weight and region weight",
            (pd, args) ->
                pd.post(
                    STORE + "/" + args.number(0) + "/weight",
                    Map.of("leader", args.decimal(1), "region", args.decimal(2))))
        .add(
            "store limit",
            "[<id>|all <rate>|auto [add-peer|remove-peer]]",
            "show or set store limits, in peers added or removed per minute",
            StoreCommands::limit)
        .add(
            "store progress",
            "",
            "show the progress and time left of stores being filled, rebalanced, removed or repaired",
            (pd, args) -> pd.get(STORES + "/progress?all"))
        .add(
            "store remove-tombstone",
            "",
            "delete the records of tombstone stores",
            (pd, args) -> pd.delete(STORES + "/remove-tombstone"));
  }

  private static String delete(PdHttp pd, long id, Arguments arguments) {
    return pd.delete(STORE + "/" + id + (arguments.flag("force") ? "?force=true" : ""));
  }

  private static String stores(PdHttp pd, Arguments arguments) {
    String states = arguments.option("state", "");
    StringBuilder query = new StringBuilder();
    for (String state : states.isEmpty() ? new String[0] : states.split(",")) {
      int number =
          switch (state) {
            case "Up" -> 0;
            case "Offline" -> 1;
            case "Tombstone" -> 2;
            default -> throw new PdCtlException("unknown state " + state);
          };
      query.append(query.isEmpty() ? "?" : "&").append("state=").append(number);
    }
    return pd.get(STORES + query);
  }

  private static String show(PdHttp pd, Arguments arguments) {
    return arguments.has(0) ? pd.get(STORE + "/" + arguments.number(0)) : stores(pd, arguments);
  }

  private static String label(PdHttp pd, Arguments arguments) {
    Map<String, String> labels = new LinkedHashMap<>();
    for (int i = 1; i < arguments.count(); i++) {
      String label = arguments.text(i);
      int equals = label.indexOf('=');
      if (equals < 0) {
        labels.put(label, arguments.text(++i)); // The "key value" syntax of older PD releases.
      } else {
        labels.put(label.substring(0, equals), label.substring(equals + 1));
      }
    }
    if (labels.isEmpty()) {
      throw arguments.usageError();
    }
    String force = arguments.flag("rewrite") ? "?force=true" : "";
    return pd.post(STORE + "/" + arguments.number(0) + "/label" + force, labels);
  }

  private static long storeIdByAddress(PdHttp pd, String address) {
    for (JsonNode store : pd.getJson(STORES).path("stores")) {
      if (store.path("store").path("address").asString("").equals(address)) {
        return store.path("store").path("id").asLong();
      }
    }
    throw new PdCtlException("address not found: " + address);
  }

  private static String limit(PdHttp pd, Arguments arguments) {
    if (!arguments.has(0)) {
      return pd.get(STORES + "/limit");
    }
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("rate", arguments.text(1).equals("auto") ? "auto" : arguments.decimal(1));
    if (arguments.has(2)) {
      body.put("type", arguments.text(2));
    }
    return arguments.text(0).equals("all")
        ? pd.post(STORES + "/limit", body)
        : pd.post(STORE + "/" + arguments.number(0) + "/limit", body);
  }
}
