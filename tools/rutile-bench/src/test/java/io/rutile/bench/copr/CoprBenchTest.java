package io.rutile.bench.copr;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class CoprBenchTest {
  /** The command fails if a query returns an error or no rows. */
  @Test
  void everyQueryRuns() {
    StringWriter report = new StringWriter();
    CommandLine command = new CommandLine(new CoprBench()).setOut(new PrintWriter(report));

    assertThat(command.execute("--rows", "2000", "--rounds", "1")).isZero();
    assertThat(SampleQuery.values())
        .allSatisfy(query -> assertThat(report.toString()).contains(query.title));
  }
}
