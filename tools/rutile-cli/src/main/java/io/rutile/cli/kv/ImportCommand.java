package io.rutile.cli.kv;

import io.rutile.client.Rutile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description =
        "Writes the JSON lines of an export, overwriting existing keys; this is not atomic. A line"
            + " has the strings key or key_hex, and value or value_hex.")
final class ImportCommand extends KvSubcommand {
  @Parameters(arity = "0..1", paramLabel = "FILE", description = "The export (default: stdin)")
  private String file = "-";

  @Option(
      names = "--checkpoint",
      paramLabel = "FILE",
      description = "Keep state in this file, so that the same command resumes after a crash")
  private @Nullable Path checkpoint;

  @Override
  int run() throws IOException {
    boolean stdin = file.equals("-");
    if (stdin && streams().inIsTerminal()) {
      throw usageError("name a file, or redirect stdin");
    }
    try (InputStream in = stdin ? streams().in() : Files.newInputStream(Path.of(file));
        Rutile db = connect()) {
      Progress progress = progress("Imported");
      printErr(progress.describe(bulk(db, progress, checkpoint).importFrom(in)) + ".");
    }
    return ExitCode.OK;
  }
}
