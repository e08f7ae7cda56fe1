package io.rutile.cli.kv;

import io.rutile.cli.command.TimestampFlag;
import io.rutile.client.Bulk;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "export",
    description =
        "Writes one snapshot as JSON lines, and holds back GC meanwhile. With --raw, it is not a"
            + " snapshot and omits TTLs.")
final class ExportCommand extends KvSubcommand {
  @Mixin private RangeFlags keys;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = TimestampFlag.class,
      description = "Read at this earlier time: 2026-01-31T12:00:00Z or a TSO timestamp")
  private @Nullable Long timestamp;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description = "Write to this file, which appears once it is complete (default: stdout)")
  private @Nullable Path file;

  @Option(
      names = "--checkpoint",
      paramLabel = "FILE",
      description =
          "Keep state in this file, so that the same command resumes after a crash; needs --file."
              + " An unfinished export holds back GC for an hour.")
  private @Nullable Path checkpoint;

  @Override
  int run() throws IOException {
    Range range = keys.range(this);
    rejectTimestampWithRaw(timestamp);
    if (checkpoint != null && file == null) {
      throw usageError("--checkpoint needs --file: an export to stdout cannot be resumed");
    }
    try (Rutile db = connect()) {
      Progress progress = progress("Exported");
      Bulk bulk = bulk(db, progress, checkpoint);
      bulk = timestamp == null ? bulk : bulk.withTimestamp(timestamp);
      Bulk.Export export =
          file == null ? bulk.exportTo(streams().out(), range) : bulk.exportTo(file, range);
      String asOf = raw ? "" : " as of timestamp " + export.timestamp().orElseThrow();
      printErr(progress.describe(export.entries()) + asOf + ".");
      if (export.entries() == 0) {
        printErr("No keys matched, so the export is empty." + keys.tupleHint(this));
      }
    }
    return ExitCode.OK;
  }
}
