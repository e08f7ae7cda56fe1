package io.rutile.cli.kv;

import io.rutile.cli.command.TimestampFlag;
import io.rutile.client.Bytes;
import io.rutile.client.Change;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Watch;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "watch",
    description =
        "Prints changes of transactional keys in commit order: the commit timestamp, put or"
            + " delete, the key and the value.")
final class WatchCommand extends KvSubcommand {
  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Only keys that begin with this")
  private String prefix = "";

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = TimestampFlag.class,
      description = "Begin with the first commit after this time or TSO timestamp (default: now)")
  private @Nullable Long since;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Exit after this many changes and the rest of their last commit")
  private @Nullable Long limit;

  @Mixin private Printer.Flags output;

  @Override
  int run() throws IOException, InterruptedException {
    if (raw) {
      throw usageError("raw keys cannot be watched");
    }
    long remaining = limit == null ? Long.MAX_VALUE : requirePositive("--limit", limit);
    Bytes prefixBytes = decode(prefix);
    Range range = prefixRange(prefix);
    try (Rutile db = connect();
        Watch watch = since == null ? db.watch(prefixBytes) : db.watch(prefixBytes, since);
        Printer printer = output.printer(streams())) {
      printErr("Watching for commits after " + watch.checkpoint() + ".");
      // Stop only at the end of a commit, because --since cannot resume in the middle of one.
      Change change;
      do {
        change = watch.take();
        if (range.contains(change.key())) {
          print(change, printer);
          remaining--;
        }
      } while (remaining > 0 || !change.lastInCommit());
    }
    return ExitCode.OK;
  }

  /** The timestamp is a string in JSON, since many parsers would round a 64-bit number. */
  private static void print(Change change, Printer printer) throws IOException {
    printer
        .text("commit_ts", Long.toString(change.commitTimestamp()))
        .text("type", change.isDelete() ? "delete" : "put")
        .bytes("key", change.key());
    if (change.value().isPresent()) {
      printer.bytes("value", change.value().get());
    }
    printer.endLine();
    printer.flush();
  }
}
