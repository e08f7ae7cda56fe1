package io.rutile.cli.tikvctl;

import io.rutile.proto.debugpb.GetRegionReadProgressRequest;
import io.rutile.proto.debugpb.GetRegionReadProgressResponse;
import io.rutile.proto.metapb.Region;
import java.util.HexFormat;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Subcommands that print MVCC properties and a region's read progress. */
final class PropertyCommands {
  private PropertyCommands() {}

  /** The {@code region-properties} subcommand. */
  @Command(
      name = "region-properties",
      mixinStandardHelpOptions = true,
      description = "Prints the MVCC properties of a region, such as row and version counts.")
  static final class RegionPropertiesCommand implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-r", "--region"},
        required = true,
        paramLabel = "ID",
        description = "Region ID")
    long id;

    @Override
    public Integer call() {
      return ctl.withAnyStore(store -> {
        Region region = store.meta(id);
        byte[] start = region.getStartKey().toByteArray();
        byte[] end = region.getEndKey().toByteArray();
        store.properties(start, end).forEach((name, value) -> ctl.print(name + ": " + value));
        ctl.print("region.start_key: " + HexFormat.of().formatHex(start));
        ctl.print("region.end_key: " + HexFormat.of().formatHex(end));
      });
    }
  }

  /** The {@code range-properties} subcommand. */
  @Command(
      name = "range-properties",
      mixinStandardHelpOptions = true,
      description = "Prints the MVCC properties of a key range, such as row and version counts.")
  static final class RangePropertiesCommand implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = "--start",
        defaultValue = "",
        paramLabel = "HEX",
        description = "Start key, inclusive, encoded like a region boundary (no z prefix)")
    String start;

    @Option(
        names = "--end",
        defaultValue = "",
        paramLabel = "HEX",
        description =
            "End key, exclusive, encoded like a region boundary; empty for no upper bound")
    String end;

    @Override
    public Integer call() {
      byte[] from = KeyText.ofHex(start);
      byte[] to = KeyText.ofHex(end);
      return ctl.withAnyStore(store ->
          store.properties(from, to).forEach((name, value) -> ctl.print(name + ": " + value)));
    }
  }

  /** The {@code get-region-read-progress} subcommand. */
  @Command(
      name = "get-region-read-progress",
      mixinStandardHelpOptions = true,
      description =
          "Prints a replica's read progress: the timestamp up to which it serves stale reads.")
  static final class ReadProgressCommand implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-r", "--region"},
        required = true,
        paramLabel = "ID",
        description = "Region ID")
    long id;

    @Override
    public Integer call() {
      return ctl.withRemoteStore(store -> {
        GetRegionReadProgressRequest request =
            GetRegionReadProgressRequest.newBuilder().setRegionId(id).build();
        GetRegionReadProgressResponse progress =
            store.client().debug(debug -> debug.getRegionReadProgress(request));
        if (!progress.getRegionReadProgressExist()) {
          throw TikvCtlException.regionNotFound(id);
        }
        ctl.print("Region read progress:");
        ctl.print("    safe_ts: " + Long.toUnsignedString(progress.getSafeTs()));
        ctl.print("    applied_index: " + progress.getAppliedIndex());
      });
    }
  }
}
