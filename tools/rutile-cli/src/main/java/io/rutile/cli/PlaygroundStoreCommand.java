package io.rutile.cli;

import io.rutile.base.log.Logging;
import io.rutile.base.thread.ProcessEnd;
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
 * One store of a playground as a process of its own; {@link StoreProcess} is its other side. Once
 * it serves it prints a {@link StoreEndpoint}. It ends with its input, which the playground holds
 * open, so that none is left when the playground is killed.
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
        .start(PlaygroundStoreCommand::endWithInput);
    TikvConfig config = PlaygroundCommand.config(items);
    Logging.start(config.log());
    return ForegroundProcess.run(process -> {
      StoreEndpoint endpoint = PlaygroundCommand.startStore(process, config);
      PrintWriter out = spec.commandLine().getOut();
      out.println(endpoint.toLine());
      out.flush();
    });
  }

  private static void endWithInput() {
    try {
      while (System.in.read() >= 0) {
        // Nothing is ever said.
      }
    } catch (IOException e) {
      // As good as the end.
    }
    ProcessEnd.now(1);
  }
}
