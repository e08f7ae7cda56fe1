package io.rutile.cli.move;

import io.rutile.base.tls.TlsFiles;
import io.rutile.cli.pdctl.PdCtlException;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.pdctl.TlsFlags;
import io.rutile.pd.takeover.OldPd;
import io.rutile.rpc.channel.ChannelOptions;
import io.rutile.rpc.tls.TlsIdentity;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code rutile move}: inspects a TiKV cluster before and during its migration to Rutile. Only
 * {@code --give-back} changes anything. Exits with 1 if there is a blocker, there is nothing to
 * give back, or PD is unreachable.
 */
@Command(
    name = "move",
    mixinStandardHelpOptions = true,
    description =
        "Helps migrate a running cluster from TiKV to Rutile; see docs/move-from-tikv.md.")
public final class MoveCommand implements Callable<Integer> {
  /** The mutually exclusive actions. */
  static final class Action {
    @Option(
        names = "--check",
        arity = "0..1",
        fallbackValue = "${env:RUTILE_PD:-127.0.0.1:2379}",
        paramLabel = "PD",
        description = "Check whether Rutile stores can join the cluster, and list any blockers")
    private @Nullable String check;

    @Option(
        names = "--progress",
        arity = "0..1",
        fallbackValue = "${env:RUTILE_PD:-127.0.0.1:2379}",
        paramLabel = "PD",
        description =
            "Show how much of the cluster has moved to Rutile and the estimated time remaining")
    private @Nullable String progress;

    @Option(
        names = "--give-back",
        paramLabel = "PD",
        description =
            "Undo pd-server --take-over, so that the original PD can elect a leader again")
    private @Nullable String giveBack;
  }

  @ArgGroup(multiplicity = "1")
  private Action action = new Action();

  @Mixin TlsFlags certificates;

  @Spec CommandSpec spec;

  @Override
  public Integer call() {
    PrintWriter out = spec.commandLine().getOut();
    TlsFiles files = certificates.files();
    TlsIdentity tls = files == null ? null : TlsIdentity.load(files);
    try {
      if (action.check != null) {
        return check(action.check, files, tls, out);
      }
      if (action.progress != null) {
        try (PdHttp pd = new PdHttp(action.progress, files)) {
          out.println(new RunningCluster(pd).progress());
        }
        return 0;
      }
      return giveBack(String.valueOf(action.giveBack), tls, out);
    } catch (PdCtlException e) {
      spec.commandLine().getErr().println("rutile: " + e.getMessage());
      return 1;
    } finally {
      out.flush();
      spec.commandLine().getErr().flush();
      if (tls != null) {
        tls.close();
      }
    }
  }

  private static int check(
      String address, @Nullable TlsFiles files, @Nullable TlsIdentity tls, PrintWriter out) {
    try (PdHttp pd = new PdHttp(address, files)) {
      List<String> advice = new ArrayList<>();
      RunningCluster cluster = new RunningCluster(pd);
      List<String> blockers = cluster.blockers(tls, advice);
      blockers.forEach(blocker -> out.println("blocker: " + blocker));
      if (blockers.isEmpty()) {
        out.println("no blockers found");
        advice.forEach(setting -> out.println("new stores need " + setting));
        cluster.versionWarning().ifPresent(warning -> out.println("warning: " + warning));
      }
      return blockers.isEmpty() ? 0 : 1;
    }
  }

  private static int giveBack(String address, @Nullable TlsIdentity tls, PrintWriter out) {
    ChannelOptions options = ChannelOptions.of(tls);
    try (OldPd pd = OldPd.connect(options, List.of(address.split(",")))) {
      boolean wasTakenOver = pd.reinstate();
      out.println(
          wasTakenOver
              ? "takeover undone; the original PD members are electing a leader"
              : "nothing to undo: this PD's cluster has not been taken over");
      return wasTakenOver ? 0 : 1;
    }
  }
}
