package io.rutile.cli.kv;

import io.rutile.client.Bytes;
import io.rutile.client.Range;
import java.util.List;
import java.util.stream.Stream;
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

  /**
   * Returns a hint about tuple syntax, to print when the range matched no keys. Returns an empty
   * string if no key was given, or if it was already given as a tuple.
   */
  String tupleHint(KvSubcommand command) {
    List<String> arguments = Stream.of(prefix, from, to).filter(key -> !key.isEmpty()).toList();
    return arguments.isEmpty() || (command.isTupleInput() && arguments.getFirst().startsWith("("))
        ? ""
        : " If the keys are tuples, as in a Subspace, select them like this: '(\"name\")' -i tuple";
  }
}
