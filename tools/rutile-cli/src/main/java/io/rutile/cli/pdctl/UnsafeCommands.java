package io.rutile.cli.pdctl;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Subcommands for unsafe recovery, which may lose data. */
final class UnsafeCommands {
  private static final String FAILED_STORES = "/pd/api/v1/admin/unsafe/remove-failed-stores";
  private static final String TIMEOUT_SECONDS = "300";

  private UnsafeCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add(
            "unsafe remove-failed-stores",
            "<id>[,<id>...] | --auto-detect [--dry-run] [--timeout=SECONDS]",
            "recover regions that lost their quorum on the given stores; may lose data",
            UnsafeCommands::removeFailedStores)
        .add(
            "unsafe remove-failed-stores show",
            "",
            "show the progress of unsafe recovery",
            (pd, args) -> pd.get(FAILED_STORES + "/show"));
  }

  private static String removeFailedStores(PdHttp pd, Arguments arguments) {
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("timeout", Arguments.seconds(arguments.option("timeout", TIMEOUT_SECONDS)));
    if (arguments.flag("auto-detect")) {
      body.put("auto-detect", true);
    } else {
      List<Long> stores = new ArrayList<>();
      for (String id : arguments.text(0).split(",")) {
        stores.add(Arguments.parse(id));
      }
      body.put("stores", stores);
    }
    // A dry run has its own path, so that an older PD rejects it instead of starting a recovery.
    return pd.post(arguments.flag("dry-run") ? FAILED_STORES + "/dry-run" : FAILED_STORES, body);
  }
}
