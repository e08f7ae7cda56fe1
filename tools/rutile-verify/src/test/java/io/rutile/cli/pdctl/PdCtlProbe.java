package io.rutile.cli.pdctl;

import java.util.ArrayList;
import java.util.List;

/**
 * Exposes pd-ctl's subcommands, which are not registered with picocli, to tests in other packages.
 */
public final class PdCtlProbe {
  private PdCtlProbe() {}

  /** Returns each subcommand, both alone and with each of its flags. */
  public static List<String> subcommandsAndFlags() {
    List<String> names = new ArrayList<>();
    for (Subcommand subcommand : SubcommandTable.all().subcommands()) {
      names.add(subcommand.name());
      subcommand.options().keySet().forEach(flag -> names.add(subcommand.name() + " --" + flag));
    }
    return names;
  }
}
