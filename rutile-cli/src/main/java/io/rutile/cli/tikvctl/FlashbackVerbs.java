package io.rutile.cli.tikvctl;

import io.rutile.base.clock.Clock;
import io.rutile.client.debug.DebugClient;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.rpc.channel.ChannelPool;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Verbs that bring data back to what it was. */
final class FlashbackVerbs {
  private FlashbackVerbs() {}

  /**
   * {@code flashback}: two requests to each region, all the first ones before any of the second, so
   * that nobody reads old rows beside new ones. Both may be repeated, and a run that was broken off
   * is repeated whole.
   */
  @Command(
      name = "flashback",
      mixinStandardHelpOptions = true,
      description =
          "Flashes regions back to a timestamp by writing their old data as new versions.")
  static final class Flashback implements Callable<Integer> {
    private static final int TRIES = 10;

    /** Twice as long after each try: together longer than a region needs for a new leader. */
    private static final long FIRST_PAUSE_NANOS = 50_000_000;

    private static final int REGIONS_AT_ONCE = 1024;

    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-v", "--version-ts"},
        required = true,
        paramLabel = "TS",
        description = "TSO timestamp to flash back to")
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
            List<Long> regions = regions(pd);
            long startTs = pd.tso().join();
            if (Long.compareUnsigned(version, startTs) >= 0) {
              throw new TikvCtlException("timestamp " + version + " is in the future");
            }
            for (long region : regions) {
              send(pd, channels, region, (store, to) -> prepare(store, to, startTs));
            }
            long commitTs = pd.tso().join();
            for (long region : regions) {
              send(pd, channels, region, (store, to) -> finish(store, to, startTs, commitTs));
              ctl.print("region " + region + " flashed back to " + Long.toUnsignedString(version));
            }
            return 0;
          }));
    }

    private List<Long> regions(PdClient pd) {
      if (ids != null) {
        return List.copyOf(ids);
      }
      List<Long> found = new ArrayList<>();
      byte[] from = KeyText.ofHex(start);
      byte[] to = KeyText.ofHex(end);
      while (true) {
        List<RegionInfo> page = pd.scanRegions(from, to, REGIONS_AT_ONCE).join();
        page.forEach(info -> found.add(info.region().getId()));
        if (page.size() < REGIONS_AT_ONCE) {
          return found;
        }
        from = page.getLast().region().getEndKey().toByteArray();
        if (from.length == 0) {
          return found;
        }
      }
    }

    /** Asks the region's leader, wherever it is by now. */
    private static void send(
        PdClient pd,
        ChannelPool channels,
        long region,
        BiFunction<DebugClient, Context, Error> request) {
      Clock clock = Clock.system();
      Error refusal = Error.getDefaultInstance();
      for (int i = 0; i < TRIES; i++) {
        if (i > 0 && !clock.awaitMonotonic(clock.monotonicNanos() + (FIRST_PAUSE_NANOS << i - 1))) {
          break;
        }
        Led led = Led.find(pd, region);
        if (led == null) {
          refusal = Error.newBuilder().setMessage("the region has no leader").build();
          continue;
        }
        refusal = request.apply(led.store(channels), led.context());
        if (refusal.equals(Error.getDefaultInstance())) {
          return;
        }
      }
      throw new TikvCtlException(
          "flashback of region "
              + region
              + " failed; run the command again: "
              + refusal.getMessage());
    }

    private Error prepare(DebugClient store, Context context, long startTs) {
      PrepareFlashbackToVersionResponse response =
          store.tikv(tikv ->
              tikv.kvPrepareFlashbackToVersion(
                  PrepareFlashbackToVersionRequest.newBuilder()
                      .setContext(context)
                      .setStartTs(startTs)
                      .setVersion(version)
                      .build()));
      return refusal(response.getRegionError(), response.getError());
    }

    private Error finish(DebugClient store, Context context, long startTs, long commitTs) {
      FlashbackToVersionResponse response =
          store.tikv(tikv ->
              tikv.kvFlashbackToVersion(
                  FlashbackToVersionRequest.newBuilder()
                      .setContext(context)
                      .setStartTs(startTs)
                      .setCommitTs(commitTs)
                      .setVersion(version)
                      .build()));
      return refusal(response.getRegionError(), response.getError());
    }

    private static Error refusal(Error region, String text) {
      return text.isEmpty() ? region : Error.newBuilder().setMessage(text).build();
    }
  }

  /**
   * {@code reset-to-version}: TiKV's works on one store, past replication, and has to be run on
   * all. Here it is a flashback of everything, which keeps the replicas equal.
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
        description = "TSO timestamp to flash back to")
    long version;

    @Override
    public Integer call() {
      Flashback all = new Flashback();
      all.ctl = ctl;
      all.version = version;
      all.start = "";
      all.end = "";
      return all.call();
    }
  }
}
