package io.rutile.cli.pdctl;

import io.rutile.base.text.Causes;
import io.rutile.pd.http.UnknownField;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Subcommands for placement rules and region labels. */
final class RuleCommands {
  private static final String CONFIG = "/pd/api/v1/config";
  private static final String PREFIX = "config placement-rules";
  private static final String FILE = "rules.json";

  private RuleCommands() {}

  static void addTo(SubcommandTable table) {
    table
        .add(PREFIX + " enable", "", "enable placement rules", (pd, args) -> enable(pd, true))
        .add(
            PREFIX + " disable",
            "",
            "disable placement rules and use max-replicas",
            (pd, args) -> enable(pd, false))
        .add(
            PREFIX + " show",
            "[--group=G [--id=ID]] [--region=ID]",
            "show placement rules",
            RuleCommands::show)
        .add(
            PREFIX + " load",
            "[--out=FILE]",
            "export placement rules to a file",
            RuleCommands::load)
        .add(
            PREFIX + " save",
            "[--in=FILE]",
            "apply placement rules from a file; rules with count 0 are deleted",
            RuleCommands::save)
        .add(
            PREFIX + " rule-group show",
            "[<id>]",
            "show rule groups",
            (pd, args) ->
                pd.get(
                    args.has(0)
                        ? CONFIG + "/rule_group/" + PdHttp.encode(args.text(0))
                        : CONFIG + "/rule_groups"))
        .add(
            PREFIX + " rule-group set",
            "<id> <index> <override>",
            "set a rule group's index and override",
            (pd, args) ->
                pd.post(
                    CONFIG + "/rule_group",
                    Map.of(
                        "id", args.text(0),
                        "index", args.number(1),
                        "override", Boolean.parseBoolean(args.text(2)))))
        .add(
            PREFIX + " rule-group delete",
            "<id>",
            "reset a rule group's index and override",
            (pd, args) -> pd.delete(CONFIG + "/rule_group/" + PdHttp.encode(args.text(0))))
        .add(
            PREFIX + " rule-bundle get",
            "<group>",
            "show a rule group and its rules",
            (pd, args) -> pd.get(CONFIG + "/placement-rule/" + PdHttp.encode(args.text(0))))
        .add(
            PREFIX + " rule-bundle set",
            "[--in=FILE]",
            "replace a rule group and its rules from a file",
            RuleCommands::setBundle)
        .add(
            PREFIX + " rule-bundle delete",
            "<group> [--regexp]",
            "delete rule groups and their rules",
            (pd, args) ->
                pd.delete(
                    CONFIG
                        + "/placement-rule/"
                        + PdHttp.encode(args.text(0))
                        + (args.flag("regexp") ? "?regexp" : "")))
        .add(
            PREFIX + " rule-bundle load",
            "[--out=FILE]",
            "export all rule groups and their rules to a file",
            (pd, args) -> write(args, pd.get(CONFIG + "/placement-rule")))
        .add(
            PREFIX + " rule-bundle save",
            "[--in=FILE] [--partial]",
            "apply rule groups and their rules from a file",
            RuleCommands::saveBundles)
        .add(
            "region-label show",
            "",
            "show region label rules",
            (pd, args) -> pd.get(CONFIG + "/region-label/rules"));
  }

  private static String enable(PdHttp pd, boolean on) {
    return pd.post(CONFIG, Map.of("enable-placement-rules", String.valueOf(on)));
  }

  private static String show(PdHttp pd, Arguments arguments) {
    return pd.get(path(arguments));
  }

  private static String path(Arguments arguments) {
    String group = PdHttp.encode(arguments.option("group", ""));
    if (arguments.flag("region")) {
      return CONFIG + "/rules/region/" + Arguments.parse(arguments.option("region", ""));
    }
    if (arguments.flag("id")) {
      return CONFIG + "/rule/" + group + "/" + PdHttp.encode(arguments.option("id", ""));
    }
    return group.isEmpty() ? CONFIG + "/rules" : CONFIG + "/rules/group/" + group;
  }

  private static String load(PdHttp pd, Arguments arguments) {
    return write(arguments, pd.get(path(arguments)));
  }

  private static String write(Arguments arguments, String text) {
    Path file = Path.of(arguments.option("out", FILE));
    try {
      Files.writeString(file, text + "\n");
      return "rules saved to file " + file;
    } catch (IOException e) {
      throw new PdCtlException("cannot write " + file + ": " + Causes.describe(e, file));
    }
  }

  private static JsonFile read(Arguments arguments) {
    return JsonFile.read(arguments.option("in", FILE), UnknownField.PLACEMENT_RULE_FIELDS);
  }

  /** Sends the rules of a file as one batch, in which a count of 0 deletes the rule. */
  private static String save(PdHttp pd, Arguments arguments) {
    JsonFile file = read(arguments);
    if (!file.root().isArray()) {
      throw new PdCtlException(file.path() + " must contain a JSON array of rules");
    }
    for (JsonNode rule : file.root()) {
      if (!(rule instanceof ObjectNode object)) {
        throw new PdCtlException("invalid placement rule: " + rule);
      }
      // A non-numeric count must not be treated as 0. PD will reject it.
      boolean delete = !rule.has("count") || rule.get("count").asInt(1) <= 0;
      object.put("action", delete ? "del" : "add");
    }
    return file.postTo(pd, CONFIG + "/rules/batch");
  }

  private static String setBundle(PdHttp pd, Arguments arguments) {
    JsonFile file = read(arguments);
    String group = file.root().path("group_id").asString("");
    if (group.isEmpty()) {
      throw new PdCtlException(file.path() + " has no group_id");
    }
    return file.postTo(pd, CONFIG + "/placement-rule/" + PdHttp.encode(group));
  }

  private static String saveBundles(PdHttp pd, Arguments arguments) {
    String query = arguments.flag("partial") ? "?partial=true" : "";
    return read(arguments).postTo(pd, CONFIG + "/placement-rule" + query);
  }
}
