package io.rutile.cli.tikvctl;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.clock.Clock;
import io.rutile.cli.command.TimestampFlag;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.metapb.Region;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Subcommands that restore data to an earlier version. */
final class FlashbackCommands {
  private FlashbackCommands() {}

  @Command(
      name = "flashback",
      mixinStandardHelpOptions = true,
      description =
          "Flashes regions back to a timestamp by writing their old data as new versions.")
  static final class Flashback implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-v", "--version-ts"},
        required = true,
        paramLabel = "TS",
        converter = TimestampFlag.class,
        description = "Time or TSO timestamp to flash back to")
    long version;

    @Option(
        names = {"-r", "--regions"},
        split = ",",
        paramLabel = "ID",
        description =
            "IDs of the regions to flash back (default: all regions, or those in the key range)")
    @Nullable Set<Long> ids;

    @Option(
        names = "--start",
        defaultValue = "",
        paramLabel = "HEX",
        description =
            "Start of the key range, as an encoded key in hex; every region that overlaps"
                + " the range is flashed back in full")
    String start;

    @Option(
        names = "--end",
        defaultValue = "",
        paramLabel = "HEX",
        description = "End of the key range, exclusive, as an encoded key in hex")
    String end;

    @Override
    public Integer call() {
      return ctl.withPd(pd ->
          ctl.withChannels(channels -> {
            Leaders leaders = new Leaders(pd, channels);
            new FlashbackRun(
                    leaders, new FlashbackGcHold(pd, Clock.system()), version, flags(), ctl::print)
                .run(() ->
                    ids == null ? regionAlignedRanges(leaders) : selectedRegionRanges(pd, ids));
            return 0;
          }));
    }

    private String flags() {
      String regions =
          ids == null
              ? ""
              : ids.stream()
                  .sorted()
                  .map(String::valueOf)
                  .collect(Collectors.joining(",", "-r ", ""));
      return (regions + keyFlag(" --start", start) + keyFlag(" --end", end)).strip();
    }

    private KeyRange requestedRange() {
      KeyRange range = new KeyRange(KeyText.ofHex(start), KeyText.ofHex(end));
      if (range.isEmpty()) {
        throw new TikvCtlException("--start must be before --end");
      }
      return range;
    }

    private static String keyFlag(String name, String hex) {
      return hex.isEmpty() ? "" : name + " " + Bytes.hex(KeyText.ofHex(hex));
    }

    /** Returns the range, widened to whole regions. It also covers any hole in PD's region map. */
    private List<KeyRange> regionAlignedRanges(Leaders leaders) {
      List<Region> regions = new ArrayList<>();
      leaders.forEach(
          requestedRange(),
          (_, slice) -> {
            regions.add(slice.region());
            return Optional.empty();
          });
      return List.of(
          new KeyRange(
              regions.getFirst().getStartKey().toByteArray(),
              regions.getLast().getEndKey().toByteArray()));
    }

    /**
     * Returns the listed regions' ranges that overlap the requested range, merging adjacent ones.
     */
    private List<KeyRange> selectedRegionRanges(PdClient pd, Set<Long> ids) {
      List<KeyRange> sorted =
          ids.stream()
              .map(id -> RegionLeader.region(pd, id).region())
              .map(region ->
                  new KeyRange(
                      region.getStartKey().toByteArray(), region.getEndKey().toByteArray()))
              .filter(requestedRange()::overlaps)
              .sorted(Comparator.comparing(KeyRange::start, Bytes.ORDER))
              .toList();
      if (sorted.isEmpty()) {
        throw new TikvCtlException("none of the regions overlaps the key range");
      }
      List<KeyRange> merged = new ArrayList<>();
      for (KeyRange range : sorted) {
        boolean adjacent =
            !merged.isEmpty() && Arrays.equals(merged.getLast().end(), range.start());
        merged.add(adjacent ? new KeyRange(merged.removeLast().start(), range.end()) : range);
      }
      return merged;
    }
  }

  /**
   * {@code reset-to-version}. TiKV's version bypasses replication and must be run on every store.
   * This one flashes back the whole cluster, which keeps the replicas consistent.
   */
  @Command(
      name = "reset-to-version",
      mixinStandardHelpOptions = true,
      description = "Resets the data of the whole cluster to its state at a timestamp.")
  static final class ResetToVersion implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-v", "--version-ts"},
        required = true,
        paramLabel = "TS",
        converter = TimestampFlag.class,
        description = "Time or TSO timestamp to flash back to")
    long version;

    @Override
    public Integer call() {
      Flashback flashback = new Flashback();
      flashback.ctl = ctl;
      flashback.version = version;
      flashback.start = "";
      flashback.end = "";
      return flashback.call();
    }
  }
}
