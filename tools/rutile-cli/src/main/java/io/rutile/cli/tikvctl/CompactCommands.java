package io.rutile.cli.tikvctl;

import static com.google.protobuf.UnsafeByteOperations.unsafeWrap;

import io.rutile.client.debug.DebugClient;
import io.rutile.proto.debugpb.BottommostLevelCompaction;
import io.rutile.proto.debugpb.CompactRequest;
import io.rutile.proto.debugpb.DB;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.Store;
import io.rutile.store.region.DataKeys;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Subcommands for manual compaction. */
final class CompactCommands {
  private CompactCommands() {}

  /** The key range and options of a compaction. */
  static final class CompactOptions {
    @Option(
        names = {"-d", "--db"},
        defaultValue = "kv",
        paramLabel = "kv",
        description = "Database to compact; only kv, because the Raft log needs no compaction")
    String db;

    @Option(
        names = {"-c", "--cf"},
        defaultValue = "default",
        paramLabel = "CF",
        description = "Column family (default: ${DEFAULT-VALUE})")
    String cfName;

    @Option(
        names = {"-f", "--from"},
        defaultValue = "",
        paramLabel = "KEY",
        description = "Start key, inclusive: an escaped engine key, with its z prefix")
    String from;

    @Option(
        names = {"-t", "--to"},
        defaultValue = "",
        paramLabel = "KEY",
        description = "End key, exclusive: an escaped engine key, with its z prefix")
    String to;

    @Option(
        names = {"-n", "--threads"},
        defaultValue = "8",
        paramLabel = "N",
        description = "Ignored; accepted for compatibility with TiKV")
    int threads;

    @Option(
        names = "--bottommost",
        defaultValue = "default",
        paramLabel = "skip|force|default",
        description =
            "Whether to compact the bottommost level: skip, force or default (default: skip)")
    String bottommost;

    CompactRequest request() {
      if (!db.equals("kv")) {
        throw new TikvCtlException("--db " + db + ": only kv can be compacted");
      }
      return CompactRequest.newBuilder()
          .setDb(DB.KV)
          .setCf(EngineKeys.parseCf(cfName).wireName())
          .setFromKey(unsafeWrap(KeyText.unescape(from)))
          .setToKey(unsafeWrap(KeyText.unescape(to)))
          .setThreads(threads)
          .setBottommostLevelCompaction(level())
          .build();
    }

    private BottommostLevelCompaction level() {
      return switch (bottommost) {
        case "skip" -> BottommostLevelCompaction.Skip;
        case "force" -> BottommostLevelCompaction.Force;
        case "default" -> BottommostLevelCompaction.IfHaveCompactionFilter;
        default ->
            throw new TikvCtlException(
                "--bottommost " + bottommost + ": must be skip, force or default");
      };
    }
  }

  private static String successMessage(String store, CompactRequest range) {
    return "store:\""
        + store
        + "\" compact db:Kv cf:"
        + range.getCf()
        + " range:[\""
        + KeyText.escape(range.getFromKey().toByteArray())
        + "\", \""
        + KeyText.escape(range.getToKey().toByteArray())
        + "\") success!";
  }

  /** The {@code compact} subcommand. */
  @Command(
      name = "compact",
      mixinStandardHelpOptions = true,
      description = "Compacts a key range of one column family.")
  static final class Compact implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Mixin CompactOptions range;

    @Option(
        names = {"-r", "--region"},
        paramLabel = "ID",
        description = "Compact the key range of this region")
    @Nullable Long region;

    @Override
    public Integer call() {
      return ctl.withAnyStore(store -> {
        CompactRequest request = region == null ? range.request() : regionRequest(store, region);
        store.compact(request);
        String host = ctl.connection.host;
        ctl.print(successMessage(host == null ? "local" : host, request));
      });
    }

    private CompactRequest regionRequest(StoreView store, long id) {
      Region bounds = store.meta(id);
      return range.request().toBuilder()
          .setFromKey(unsafeWrap(DataKeys.of(bounds.getStartKey().toByteArray())))
          .setToKey(unsafeWrap(DataKeys.endOf(bounds.getEndKey().toByteArray())))
          .build();
    }
  }

  /** The {@code compact-cluster} subcommand. */
  @Command(
      name = "compact-cluster",
      mixinStandardHelpOptions = true,
      description =
          "Compacts a key range of one column family on every store, one store at a time.")
  static final class CompactCluster implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Mixin CompactOptions range;

    @Override
    public Integer call() {
      CompactRequest request = range.request();
      record Cluster(long id, List<Store> stores) {}
      Cluster cluster = ctl.withPd(pd -> new Cluster(pd.clusterId(), pd.getAllStores(true).join()));
      return ctl.withChannels(channels -> {
        for (Store store : cluster.stores()) {
          new RemoteStore(new DebugClient(channels, cluster.id(), store)).compact(request);
          ctl.print(successMessage(store.getAddress(), request));
        }
        return 0;
      });
    }
  }
}
