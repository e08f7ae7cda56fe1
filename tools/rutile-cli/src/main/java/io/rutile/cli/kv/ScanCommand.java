package io.rutile.cli.kv;

import io.rutile.cli.command.TimestampFlag;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Scan;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(name = "scan", description = "Prints keys and their values in order, one per line.")
final class ScanCommand extends KvSubcommand {
  @Mixin private RangeFlags keys;

  @Option(names = "--limit", paramLabel = "N", description = "Stop after this many keys")
  private @Nullable Long limit;

  @Option(names = "--reverse", description = "Scan in descending order")
  private boolean reverse;

  @Option(names = "--keys-only", description = "Leave out the values")
  private boolean keysOnly;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = TimestampFlag.class,
      description = "Read at this earlier time: 2026-01-31T12:00:00Z or a TSO timestamp")
  private @Nullable Long timestamp;

  @Mixin private Printer.Flags output;

  @Override
  int run() throws IOException {
    Range range = keys.range(this);
    long entries = limit == null ? Long.MAX_VALUE : requirePositive("--limit", limit);
    try (Rutile db = connect();
        Printer printer = output.printer(streams())) {
      Scan scan = reader(db, timestamp).scan(range).limit(entries);
      scan = reverse ? scan.reverse() : scan;
      for (KeyValue entry : keysOnly ? scan.keysOnly() : scan) {
        printer.bytes("key", entry.key());
        if (!keysOnly) {
          printer.bytes("value", entry.value());
        }
        printer.endLine();
      }
    }
    return ExitCode.OK;
  }
}
