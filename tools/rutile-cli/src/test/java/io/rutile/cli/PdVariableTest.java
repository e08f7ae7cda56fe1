package io.rutile.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

class PdVariableTest {
  /**
   * The exceptions are the store itself, offline repairs and cluster comparisons, whose cluster
   * must never be implicit.
   */
  @Test
  void everyToolDefaultsToTheVariable() {
    assertThat(
            withSubcommands(Main.commandLine())
                .map(CommandLine::getCommandSpec)
                .filter(command -> {
                  OptionSpec pd = command.findOption("--pd");
                  return pd != null
                      && !((Field) pd.userObject())
                          .getAnnotation(Option.class)
                          .defaultValue()
                          .contains("RUTILE_PD");
                })
                .map(command -> command.name()))
        .containsExactlyInAnyOrder(
            "tikv-server", "tombstone", "recreate-region", "oltp", "tidb-calls");
  }

  private static Stream<CommandLine> withSubcommands(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream().flatMap(PdVariableTest::withSubcommands));
  }
}
