package io.rutile.cli.tikvctl;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.proto.kvrpcpb.MvccInfo;
import io.rutile.proto.kvrpcpb.MvccLock;
import io.rutile.proto.kvrpcpb.MvccValue;
import io.rutile.proto.kvrpcpb.MvccWrite;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Subcommands that print the MVCC locks, writes and values of engine keys. */
final class MvccCommands {
  private MvccCommands() {}

  /** The flags that select which records to print. */
  static final class Filter {
    @Option(
        names = "--show-cf",
        split = ",",
        defaultValue = "default,lock,write",
        paramLabel = "CF",
        description = "Column families (default: ${DEFAULT-VALUE})")
    Set<String> cfNames;

    @Option(
        names = "--start-ts",
        paramLabel = "TS",
        description = "Show only records with this start_ts")
    @Nullable Long startTs;

    @Option(
        names = "--commit-ts",
        paramLabel = "TS",
        description = "Show only records with this commit_ts")
    @Nullable Long commitTs;

    boolean isCfSelected(Cf cf) {
      return cfNames.contains(cf.wireName());
    }

    boolean matchesStartTs(long timestamp) {
      return startTs == null || startTs == timestamp;
    }

    boolean matchesCommitTs(long timestamp) {
      return commitTs == null || commitTs == timestamp;
    }
  }

  /** The {@code mvcc} subcommand. */
  @Command(
      name = "mvcc",
      mixinStandardHelpOptions = true,
      description = "Prints the MVCC records of a key.")
  static final class Mvcc implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-k", "--key"},
        required = true,
        paramLabel = "KEY",
        description = "Escaped engine key, with its z prefix and without a timestamp")
    String key;

    @Mixin Filter filter;

    @Override
    public Integer call() {
      byte[] engineKey = EngineKeys.parseDataKey("--key", key);
      return ctl.withAnyStore(store -> {
        List<String> lines = new ArrayList<>();
        byte[] end = Bytes.next(KeyCodec.appendTimestamp(engineKey, 0));
        store.scan(engineKey, end, 1, (found, info) -> lines.addAll(formatRecords(info, filter)));
        if (lines.isEmpty()) {
          throw new TikvCtlException("no MVCC records found for the key");
        }
        ctl.print("key: " + KeyText.escape(engineKey));
        lines.forEach(ctl::print);
      });
    }
  }

  /** The {@code scan} subcommand. */
  @Command(
      name = "scan",
      mixinStandardHelpOptions = true,
      description = "Prints the MVCC records of a key range.")
  static final class Scan implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-f", "--from"},
        required = true,
        paramLabel = "KEY",
        description = "Start key, inclusive: an escaped engine key, with its z prefix")
    String from;

    @Option(
        names = {"-t", "--to"},
        paramLabel = "KEY",
        description = "End key, exclusive: an escaped engine key, with its z prefix")
    @Nullable String to;

    @Option(
        names = "--limit",
        defaultValue = "0",
        paramLabel = "N",
        description = "Maximum number of keys to print; 0 for no limit (default: ${DEFAULT-VALUE})")
    int limit;

    @Mixin Filter filter;

    @Override
    public Integer call() {
      byte[] lower = EngineKeys.parseDataKey("--from", from);
      if (to == null && limit == 0) {
        throw new TikvCtlException("--to or --limit is required");
      }
      byte[] upper = to == null ? Bytes.EMPTY : EngineKeys.parseDataKey("--to", to);
      return ctl.withAnyStore(store ->
          store.scan(
              lower,
              upper,
              limit,
              (key, info) -> {
                List<String> lines = formatRecords(info, filter);
                if (!lines.isEmpty()) {
                  ctl.print("key: " + KeyText.escape(key));
                  lines.forEach(ctl::print);
                }
              }));
    }
  }

  /** Formats the selected records of a key, one per line. */
  private static List<String> formatRecords(MvccInfo info, Filter filter) {
    List<String> lines = new ArrayList<>();
    if (info.hasLock()
        && filter.isCfSelected(Cf.LOCK)
        && filter.commitTs == null
        && filter.matchesStartTs(info.getLock().getStartTs())) {
      lines.add("\tlock cf value: " + format(info.getLock()));
    }
    if (filter.isCfSelected(Cf.WRITE)) {
      for (MvccWrite write : info.getWritesList()) {
        if (filter.matchesStartTs(write.getStartTs())
            && filter.matchesCommitTs(write.getCommitTs())) {
          lines.add("\twrite cf value: " + format(write));
        }
      }
    }
    if (filter.isCfSelected(Cf.DEFAULT) && filter.commitTs == null) {
      for (MvccValue value : info.getValuesList()) {
        if (filter.matchesStartTs(value.getStartTs())) {
          lines.add(
              "\tdefault cf value: start_ts: "
                  + Long.toUnsignedString(value.getStartTs())
                  + " value: "
                  + KeyText.escape(value.getValue().toByteArray()));
        }
      }
    }
    return lines;
  }

  private static String format(MvccLock lock) {
    return "type: "
        + lock.getType()
        + " start_ts: "
        + Long.toUnsignedString(lock.getStartTs())
        + " primary: "
        + KeyText.escape(lock.getPrimary().toByteArray())
        + " ttl: "
        + lock.getTtl()
        + (lock.getForUpdateTs() == 0
            ? ""
            : " for_update_ts: " + Long.toUnsignedString(lock.getForUpdateTs()))
        + (lock.getUseAsyncCommit() ? " use_async_commit: true" : "")
        + shortValue(lock.getShortValue());
  }

  private static String format(MvccWrite write) {
    return "type: "
        + write.getType()
        + " start_ts: "
        + Long.toUnsignedString(write.getStartTs())
        + " commit_ts: "
        + Long.toUnsignedString(write.getCommitTs())
        + shortValue(write.getShortValue());
  }

  private static String shortValue(ByteString value) {
    return value.isEmpty() ? "" : " short_value: " + KeyText.escape(value.toByteArray());
  }
}
