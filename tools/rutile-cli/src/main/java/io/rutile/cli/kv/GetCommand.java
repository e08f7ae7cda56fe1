package io.rutile.cli.kv;

import io.rutile.cli.command.TimestampFlag;
import io.rutile.client.Bytes;
import io.rutile.client.Rutile;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "get", description = "Prints the value of a key.")
final class GetCommand extends KvSubcommand {
  @Parameters(paramLabel = "KEY")
  private String key;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = TimestampFlag.class,
      description = "Read at this earlier time: 2026-01-31T12:00:00Z or a TSO timestamp")
  private @Nullable Long timestamp;

  @Option(
      names = "--binary",
      description = "Write exactly the value's bytes, to a file or pipe; overrides --output")
  private boolean binary;

  @Mixin private Printer.Flags output;

  @Override
  int run() throws IOException {
    if (binary && streams().outIsTerminal()) {
      throw usageError("--binary does not write to a terminal; redirect the output");
    }
    Bytes keyBytes = decodeKey(key);
    Optional<Bytes> value;
    try (Rutile db = connect()) {
      value = reader(db, timestamp).get(keyBytes);
    }
    if (value.isEmpty()) {
      printErr("rutile: key not found: " + keyBytes);
      return NOT_FOUND;
    }
    if (binary) {
      streams().out().write(value.get().toByteArray());
    } else {
      try (Printer printer = output.printer(streams())) {
        if (printer.isJson()) {
          printer.bytes("key", keyBytes);
        }
        printer.bytes("value", value.get()).endLine();
      }
    }
    return ExitCode.OK;
  }
}
