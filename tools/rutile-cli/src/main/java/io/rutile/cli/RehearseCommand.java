package io.rutile.cli;

import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * Runs several commands in one process, for {@code bin/train-start}. The JVM records the loaded
 * classes of only one process, and each tool loads different ones.
 */
@Command(
    name = "rehearse",
    hidden = true,
    description = "Runs commands in sequence; each argument is one command line.")
final class RehearseCommand implements Callable<Integer> {
  @Parameters(paramLabel = "COMMAND")
  private List<String> commands = List.of();

  @Override
  public Integer call() {
    return commands.stream().mapToInt(command -> Main.execute(command.split(" "))).max().orElse(0);
  }
}
