package io.rutile.verify.swarm;

import io.rutile.cli.Main;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.stream.Stream;

/** The outcome of a {@code rutile} command, which runs in this JVM. */
record Command(boolean succeeded, String output) {
  static Command run(List<String> flags, String... words) {
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output);
    String[] line = Stream.concat(Stream.of(words), flags.stream()).toArray(String[]::new);
    int exitCode = Main.commandLine().setOut(writer).setErr(writer).execute(line);
    return new Command(exitCode == 0, output.toString());
  }
}
