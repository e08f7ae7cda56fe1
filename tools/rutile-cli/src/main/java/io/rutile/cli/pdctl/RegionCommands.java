package io.rutile.cli.pdctl;

import java.util.HexFormat;
import tools.jackson.databind.JsonNode;

/** Subcommands for regions. */
final class RegionCommands {
  private static final String V1 = "/pd/api/v1";
  private static final String REGIONS = V1 + "/regions";

  private static final int SCAN_LIMIT = 1024;

  private RegionCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add(
            "region", "[<id>] [--jq=QUERY]", "show all regions, or one by ID", RegionCommands::show)
        .add(
            "region key",
            "[--format=raw|encode|hex] <key>",
            "show the region that contains a key",
            (pd, args) -> pd.get(V1 + "/region/key/" + hex(args, args.text(0)) + "?format=hex"))
        .add(
            "region keys",
            "[--format=raw|encode|hex] <start> [<end>] [<limit>]",
            "show regions starting from a key",
            (pd, args) ->
                pd.get(
                    REGIONS
                        + "/key?format=hex&key="
                        + hex(args, args.text(0))
                        + "&end_key="
                        + hex(args, args.text(1, ""))
                        + "&limit="
                        + args.text(2, "16")))
        .add("region scan", "[--jq=QUERY]", "scan all regions in batches", (pd, args) -> scan(pd))
        .add(
            "region keyspace id",
            "<keyspace id> [<limit>]",
            "show the regions of a keyspace",
            (pd, args) ->
                pd.get(REGIONS + "/keyspace/id/" + args.number(0) + "?limit=" + args.text(1, "16")))
        .add(
            "region store",
            "<store id>",
            "show regions on a store",
            (pd, args) -> pd.get(REGIONS + "/store/" + args.number(0)))
        .add(
            "region sibling",
            "<id>",
            "show a region's adjacent regions",
            (pd, args) -> pd.get(REGIONS + "/sibling/" + args.number(0)))
        .add(
            "region check",
            "miss-peer|extra-peer|down-peer|pending-peer|learner-peer|empty-region [--jq=QUERY]",
            "show regions in the given state, such as miss-peer",
            (pd, args) -> pd.get(REGIONS + "/check/" + PdHttp.encode(args.text(0))))
        .add(
            "region range-holes",
            "",
            "show key ranges that no region covers",
            (pd, args) -> pd.get(REGIONS + "/range-holes"))
        .add(
            "region topread",
            "[byte|query] [<limit>] [--jq=QUERY]",
            "show the regions with the highest read flow",
            (pd, args) -> showTopFlow(pd, args, "read"))
        .add(
            "region topwrite",
            "[byte|query] [<limit>] [--jq=QUERY]",
            "show the regions with the highest write flow",
            (pd, args) -> showTopFlow(pd, args, "write"));
    for (String metric : new String[] {"confver", "version", "size", "keys", "cpu"}) {
      table.add(
          "region top" + metric,
          "[<limit>] [--jq=QUERY]",
          "show the top regions by " + metric,
          (pd, args) -> pd.get(REGIONS + "/" + metric + "?limit=" + args.text(0, "16")));
    }
  }

  private static String show(PdHttp pd, Arguments arguments) {
    return arguments.has(0) ? pd.get(V1 + "/region/id/" + arguments.number(0)) : pd.get(REGIONS);
  }

  private static String scan(PdHttp pd) {
    StringBuilder output = new StringBuilder();
    String start = "";
    do {
      String path = REGIONS + "/key?format=hex&key=" + start + "&limit=" + SCAN_LIMIT;
      JsonNode batch = pd.getJson(path);
      output.append(output.isEmpty() ? "" : "\n").append(PdHttp.prettyPrint(batch.toString()));
      JsonNode regions = batch.path("regions");
      start = regions.isEmpty() ? "" : regions.get(regions.size() - 1).path("end_key").asString("");
    } while (!start.isEmpty());
    return output.toString();
  }

  private static String showTopFlow(PdHttp pd, Arguments arguments, String direction) {
    boolean hasMetric = arguments.has(0) && !Character.isDigit(arguments.text(0).charAt(0));
    String metric = hasMetric ? arguments.text(0) : "byte";
    String path =
        switch (metric) {
          case "byte" -> direction + "flow";
          case "query" -> direction + "query";
          default -> throw arguments.usageError();
        };
    return pd.get(REGIONS + "/" + path + "?limit=" + arguments.text(hasMetric ? 1 : 0, "16"));
  }

  private static String hex(Arguments arguments, String key) {
    return HexFormat.of().formatHex(arguments.key(key, "hex"));
  }
}
