package io.rutile.cli.pdctl;

import java.util.ArrayList;
import java.util.List;

/** Exposes pd-ctl's subcommands, which picocli does not know, to tests in other packages. */
public final class PdCtlProbe {
  private PdCtlProbe() {}

  /** Each subcommand, alone and with each of its flags. */
  public static List<String> subcommandsAndFlags() {
    List<String> names = new ArrayList<>();
    for (Subcommand subcommand : SubcommandTable.all().subcommands()) {
      names.add(subcommand.name());
      subcommand.options().keySet().forEach(flag -> names.add(subcommand.name() + " --" + flag));
    }
    return names;
  }
}
