package io.rutile.cli.pdctl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rutile.base.bytes.Bytes;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Stream;

/** Subcommands that manage access control. */
final class AccessCommands {
  private static final String ACCESS = "/pd/api/v1/access";
  private static final String KEY_SCOPE_OPTIONS =
      "[--keyspace=NAME] [--prefix=TEXT | --prefix-hex=HEX | --all-keys] [--force]";

  private AccessCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add("access show", "", "show the access rules", (pd, args) -> pd.get(ACCESS))
        .add(
            "access servers",
            "",
            "show each server's certificate name and policy version",
            (pd, args) -> pd.get(ACCESS + "/servers"))
        .add(
            "access grant",
            "<name> <cluster|admin|read-write|read|monitor> " + KEY_SCOPE_OPTIONS,
            "give a certificate name a role; read and read-write need a keyspace or prefix",
            AccessCommands::grant)
        .add(
            "access revoke",
            "<name> " + KEY_SCOPE_OPTIONS,
            "remove one grant of a certificate name, or its whole rule",
            (pd, args) -> pd.post(ACCESS + "/revoke", rule(args)))
        .add(
            "access enable",
            "[--force]",
            "enforce the rules; --force skips servers that are down or cannot enforce them",
            (pd, args) -> pd.post(ACCESS + "/enable", Map.of("force", args.flag("force"))))
        .add(
            "access disable",
            "",
            "stop enforcing the rules, and keep them",
            (pd, args) -> pd.post(ACCESS + "/disable", Map.of()));
  }

  private static String grant(PdHttp pd, Arguments arguments) {
    Map<String, Object> body = rule(arguments);
    body.put("role", arguments.text(1));
    return pd.post(ACCESS + "/grant", body);
  }

  private static Map<String, Object> rule(Arguments arguments) {
    if (Stream.of("prefix", "prefix-hex", "all-keys").filter(arguments::flag).count() > 1) {
      throw new PdCtlException("give only one of --prefix, --prefix-hex and --all-keys");
    }
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", arguments.text(0));
    body.put("force", arguments.flag("force"));
    if (arguments.flag("keyspace")) {
      body.put("keyspace", requireNonEmptyOption(arguments, "keyspace"));
    }
    if (arguments.flag("prefix")) {
      body.put("prefix_hex", Bytes.hex(requireNonEmptyOption(arguments, "prefix").getBytes(UTF_8)));
    } else if (arguments.flag("prefix-hex")) {
      body.put("prefix_hex", requireNonEmptyOption(arguments, "prefix-hex"));
    } else if (arguments.flag("all-keys")) {
      body.put("prefix_hex", "");
    }
    return body;
  }

  /**
   * Returns an option's value and rejects an empty one, so that an unset shell variable does not
   * turn into a grant of every key.
   */
  private static String requireNonEmptyOption(Arguments arguments, String option) {
    String value = arguments.option(option, "");
    if (value.isEmpty()) {
      throw new PdCtlException("--" + option + " is empty; use --all-keys to mean every key");
    }
    return value;
  }
}
