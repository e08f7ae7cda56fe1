package io.rutile.cli.kv;

import io.rutile.client.Bytes;
import io.rutile.client.Range;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that choose the keys of a scan or an export. */
final class RangeFlags {
  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Only keys that begin with this")
  private String prefix = "";

  @Option(names = "--from", paramLabel = "KEY", description = "First key of the range")
  private String from = "";

  @Option(names = "--to", paramLabel = "KEY", description = "End of the range, exclusive")
  private String to = "";

  Range range(KvSubcommand command) {
    if (!prefix.isEmpty()) {
      if (!from.isEmpty() || !to.isEmpty()) {
        throw command.usageError("give either a prefix or --from and --to");
      }
      return command.prefixRange(prefix);
    }
    Bytes start = command.decode(from);
    Bytes end = command.decode(to);
    if (!end.isEmpty() && start.compareTo(end) > 0) {
      throw command.usageError("--from must not be above --to, even in a reverse scan");
    }
    return Range.of(start, end);
  }
}
