package io.rutile.cli.pdctl;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code rutile pd-ctl}: inspects and changes a running PD, with the subcommands of PD's own tool.
 * Most queries print JSON. The exit code is 0 on success, 1 if the subcommand is unknown, is
 * misused or fails, and 2 if there is none or pd-ctl's own flags are invalid. Options not declared
 * here belong to a subcommand; see {@link Arguments}.
 */
@Command(
    name = "pd-ctl",
    mixinStandardHelpOptions = true,
    description =
        "Manages a running Placement Driver (PD). Run pd-ctl help to list the subcommands.")
public final class PdCtlCommand implements Callable<Integer> {
  @Option(
      names = {"-u", "--pd"},
      paramLabel = "URL",
      defaultValue = "${env:PD_ADDR:-${env:RUTILE_PD:-127.0.0.1:2379}}",
      description =
          "Comma-separated PD addresses (default: the variable PD_ADDR or RUTILE_PD, or 127.0.0.1:2379)")
  private String pd = "";

  @Option(
      names = {"-i", "--interact"},
      description = "Start an interactive shell with history and completion")
  private boolean interactive;

  @Option(
      names = {"-d", "--detach"},
      hidden = true,
      description = "Run a single subcommand and exit (the default)")
  private boolean detached;

  @Mixin TlsFlags tls;

  @Parameters(paramLabel = "SUBCOMMAND", description = "Subcommand and its arguments")
  private List<String> words = new ArrayList<>();

  @Spec CommandSpec spec;

  @Override
  public Integer call() {
    SubcommandTable table = SubcommandTable.all();
    PrintWriter out = spec.commandLine().getOut();
    try (PdHttp http = new PdHttp(pd, tls.files())) {
      if (interactive && !detached) {
        new Shell(table, http).run();
        return 0;
      }
      if (words.isEmpty() || words.getFirst().equals("help")) {
        out.println(table.help(words.size() > 1 ? words.get(1) : ""));
        out.flush();
        return words.isEmpty() ? 2 : 0;
      }
      out.println(table.run(http, words));
      out.flush();
      return 0;
    } catch (PdCtlException e) {
      PrintWriter err = spec.commandLine().getErr();
      err.println("Failed! " + e.getMessage());
      err.flush();
      return 1;
    }
  }
}
