package io.rutile.cli.kv;

import io.rutile.cli.command.TimestampFlag;
import io.rutile.client.Bytes;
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
import picocli.CommandLine.Parameters;

@Command(name = "scan", description = "Prints keys and their values in order, one per line.")
final class ScanCommand extends KvSubcommand {
  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Only keys that begin with this")
  private String prefix = "";

  @Option(names = "--from", paramLabel = "KEY", description = "First key of the range")
  private String from = "";

  @Option(names = "--to", paramLabel = "KEY", description = "End of the range, exclusive")
  private String to = "";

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
    Range range = range();
    long entries = limit == null ? Long.MAX_VALUE : positive("--limit", limit);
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

  private Range range() {
    if (!prefix.isEmpty()) {
      if (!from.isEmpty() || !to.isEmpty()) {
        throw usageError("give either a prefix or --from and --to");
      }
      return Range.prefix(decode(prefix));
    }
    Bytes start = decode(from);
    Bytes end = decode(to);
    if (!end.isEmpty() && start.compareTo(end) > 0) {
      throw usageError("--from must not be above --to, even with --reverse");
    }
    return Range.of(start, end);
  }
}
