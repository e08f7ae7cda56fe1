package io.rutile.cli;

import io.rutile.base.log.Logging;
import io.rutile.base.thread.ProcessExit;
import io.rutile.server.config.TikvConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * The child process that runs one playground store; {@link StoreProcess} is the parent's side. It
 * prints a {@link StoreEndpoint} once it is serving. It exits when its stdin closes, so killing the
 * playground leaves no orphans.
 */
@Command(
    name = "playground-store",
    hidden = true,
    description = "Runs one playground store (started by the playground command).")
final class PlaygroundStoreCommand implements Callable<Integer> {
  @Parameters(paramLabel = "ITEM=VALUE", description = "Configuration items to set")
  private Map<String, String> items = Map.of();

  @Spec CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    Thread.ofPlatform()
        .daemon()
        .name("playground-watch")
        .start(PlaygroundStoreCommand::exitWhenStdinCloses);
    TikvConfig config = PlaygroundCommand.config(items);
    Logging.start(config.log());
    return ForegroundProcess.run(process -> {
      StoreEndpoint endpoint = PlaygroundCommand.startStore(process, config);
      PrintWriter out = spec.commandLine().getOut();
      out.println(endpoint.toLine());
      out.flush();
    });
  }

  private static void exitWhenStdinCloses() {
    try {
      while (System.in.read() >= 0) {
        // The parent never writes anything.
      }
    } catch (IOException e) {
      // Treat it as end of input.
    }
    ProcessExit.halt(1);
  }
}
