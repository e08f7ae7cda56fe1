package io.rutile.cli.tikvctl;

import com.google.protobuf.ByteString;
import io.rutile.proto.debugpb.GetMetricsRequest;
import io.rutile.proto.debugpb.GetMetricsResponse;
import io.rutile.proto.debugpb.ModifyTikvConfigRequest;
import io.rutile.proto.debugpb.RegionConsistencyCheckRequest;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.kvrpcpb.SplitRegionResponse;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Subcommands that need a running store. */
final class OnlineCommands {
  private OnlineCommands() {}

  /** The {@code metrics} subcommand. */
  @Command(
      name = "metrics",
      mixinStandardHelpOptions = true,
      description = "Prints the store's metrics.")
  static final class Metrics implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-t", "--tag"},
        split = ",",
        defaultValue = "prometheus",
        paramLabel = "TAG",
        description =
            "Metrics to print: prometheus, rocksdb_kv, rocksdb_raft or jemalloc; the last"
                + " two are always empty (default: ${DEFAULT-VALUE})")
    List<String> tags;

    @Override
    public Integer call() {
      return ctl.withRemoteStore(store -> {
        boolean all = !tags.equals(List.of("prometheus"));
        GetMetricsRequest request = GetMetricsRequest.newBuilder().setAll(all).build();
        GetMetricsResponse metrics = store.client().debug(debug -> debug.getMetrics(request));
        for (String tag : tags) {
          ctl.print("tag:" + tag + "\n" + selectMetrics(tag, metrics));
        }
      });
    }

    private static String selectMetrics(String tag, GetMetricsResponse metrics) {
      return switch (tag) {
        case "prometheus" -> metrics.getPrometheus();
        case "rocksdb_kv" -> metrics.getRocksdbKv();
        case "rocksdb_raft" -> metrics.getRocksdbRaft();
        case "jemalloc" -> metrics.getJemalloc();
        default -> throw new TikvCtlException("unknown metrics tag " + tag);
      };
    }
  }

  /** The {@code modify-tikv-config} subcommand. */
  @Command(
      name = "modify-tikv-config",
      mixinStandardHelpOptions = true,
      description = "Changes a configuration item of a running store.")
  static final class ModifyConfig implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-n", "--config-name"},
        required = true,
        paramLabel = "ITEM",
        description = "Name of the configuration item, such as gc.max-write-bytes-per-sec")
    String name;

    @Option(
        names = {"-v", "--config-value"},
        required = true,
        paramLabel = "VALUE",
        description = "New value of the configuration item")
    String value;

    @Override
    public Integer call() {
      return ctl.withRemoteStore(store -> {
        ModifyTikvConfigRequest request =
            ModifyTikvConfigRequest.newBuilder().setConfigName(name).setConfigValue(value).build();
        store.client().debug(debug -> debug.modifyTikvConfig(request));
        ctl.print("success");
      });
    }
  }

  /** The {@code consistency-check} subcommand. */
  @Command(
      name = "consistency-check",
      mixinStandardHelpOptions = true,
      description =
          "Compares the replicas of a region that this store leads, and prints what was compared."
              + " A replica that differs from the majority is replaced.")
  static final class ConsistencyCheck implements Callable<Integer> {
    private static final String NO_REPORT =
        "the store reported no comparison: TiKV compares nothing on request, and Rutile before"
            + " 0.6.0 only logs the result. Transfer the region's leader to a current Rutile store";

    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-r", "--region"},
        required = true,
        paramLabel = "ID",
        description = "Region ID")
    long region;

    @Override
    public Integer call() {
      return ctl.withRemoteStore(store -> {
        RegionConsistencyCheckRequest request =
            RegionConsistencyCheckRequest.newBuilder().setRegionId(region).build();
        String report =
            store.client().debug(debug -> debug.checkRegionConsistency(request)).getReport();
        if (report.isEmpty()) {
          throw new TikvCtlException(NO_REPORT);
        }
        ctl.print(report);
        ctl.print("success!");
      });
    }
  }

  /** The {@code split-region} subcommand. */
  @Command(
      name = "split-region",
      mixinStandardHelpOptions = true,
      description = "Splits a region at a key.")
  static final class SplitRegion implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-r", "--region"},
        required = true,
        paramLabel = "ID",
        description = "Region ID")
    long region;

    @Option(
        names = {"-k", "--key"},
        required = true,
        paramLabel = "KEY",
        description = "Escaped user key to split at; it becomes the start key of the right region")
    String key;

    @Override
    public Integer call() {
      RegionLeader leader = ctl.withPd(pd -> RegionLeader.find(pd, region));
      if (leader == null) {
        throw new TikvCtlException("region " + region + " has no leader");
      }
      return ctl.withChannels(channels -> {
        SplitRegionRequest request =
            SplitRegionRequest.newBuilder()
                .setContext(leader.context())
                .addSplitKeys(ByteString.copyFrom(KeyText.unescape(key)))
                .build();
        SplitRegionResponse split = leader.store(channels).tikv(tikv -> tikv.splitRegion(request));
        if (split.hasRegionError()) {
          throw new TikvCtlException(
              "failed to split region " + region + ": " + split.getRegionError().getMessage());
        }
        ctl.print(
            "split region "
                + region
                + " success, regions: "
                + split.getRegionsList().stream()
                    .map(newRegion -> Long.toString(newRegion.getId()))
                    .collect(Collectors.joining(", ")));
        return 0;
      });
    }
  }
}
