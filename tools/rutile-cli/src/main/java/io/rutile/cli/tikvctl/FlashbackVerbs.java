package io.rutile.cli.tikvctl;

import io.rutile.base.clock.Clock;
import io.rutile.cli.command.TimestampFlag;
import io.rutile.client.debug.DebugClient;
import io.rutile.client.internal.route.RegionWalk;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.errorpb.Error;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.FlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.FlashbackToVersionResponse;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionRequest;
import io.rutile.proto.kvrpcpb.PrepareFlashbackToVersionResponse;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.rpc.channel.ChannelPool;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
    /** Longer than a region needs for a new leader. */
    private static final Duration PATIENCE = Duration.ofSeconds(25);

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
            List<Region> regions = regions(pd);
            long startTs = pd.tso().join();
            if (Long.compareUnsigned(version, startTs) >= 0) {
              throw new TikvCtlException("timestamp " + version + " is in the future");
            }
            for (Region region : regions) {
              send(pd, channels, region, (store, to) -> prepare(store, to, startTs));
            }
            long commitTs = pd.tso().join();
            for (Region region : regions) {
              send(pd, channels, region, (store, to) -> finish(store, to, startTs, commitTs));
              ctl.print(
                  "region "
                      + region.getId()
                      + " flashed back to "
                      + Long.toUnsignedString(version));
            }
            return 0;
          }));
    }

    private List<Region> regions(PdClient pd) {
      return ids == null
          ? walk(pd).list(KeyText.ofHex(start), KeyText.ofHex(end))
          : ids.stream().map(id -> Led.region(pd, id).region()).toList();
    }

    private static RegionWalk walk(PdClient pd) {
      return new RegionWalk(
          (from, to, limit) -> PdClient.await(pd.scanRegions(from, to, limit)),
          Clock.system(),
          PATIENCE);
    }

    /** Asks the leaders of the region's keys, wherever they are by now. */
    private static void send(
        PdClient pd,
        ChannelPool channels,
        Region region,
        BiFunction<DebugClient, Context, Error> request) {
      RegionWalk.Visitor ask =
          slice -> {
            Store leader = PdClient.await(pd.getStore(slice.leader().getStoreId()));
            DebugClient store = new DebugClient(channels, pd.clusterId(), leader);
            return Optional.of(request.apply(store, slice.context()))
                .filter(refusal -> !refusal.equals(Error.getDefaultInstance()))
                .map(Error::getMessage);
          };
      Optional<String> refusal =
          walk(pd).run(region.getStartKey().toByteArray(), region.getEndKey().toByteArray(), ask);
      if (refusal.isPresent()) {
        throw new TikvCtlException(
            "flashback of region "
                + region.getId()
                + " failed; run the command again: "
                + refusal.get());
      }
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
        converter = TimestampFlag.class,
        description = "Time or TSO timestamp to flash back to")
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
