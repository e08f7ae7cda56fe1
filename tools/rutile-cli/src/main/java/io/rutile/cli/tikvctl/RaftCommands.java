package io.rutile.cli.tikvctl;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.proto.eraftpb.Entry;
import io.rutile.proto.eraftpb.EntryType;
import io.rutile.proto.raftcmdpb.RaftCmdRequest;
import io.rutile.proto.raftserverpb.PeerState;
import io.rutile.proto.raftserverpb.RegionLocalState;
import io.rutile.store.repair.RegionRecords;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** {@code raft}: prints region metadata and Raft logs. */
@Command(
    name = "raft",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = "Prints region metadata and Raft log entries.",
    subcommands = {RaftCommands.RegionCommand.class, RaftCommands.LogCommand.class})
final class RaftCommands {
  @ParentCommand TikvCtlCommand ctl;

  /** The {@code raft region} subcommand. */
  @Command(
      name = "region",
      mixinStandardHelpOptions = true,
      description = "Prints region metadata and Raft state as JSON.")
  static final class RegionCommand implements Callable<Integer> {
    @ParentCommand RaftCommands parent;

    @ArgGroup(multiplicity = "1")
    RecoveryCommands.RegionSelection regions = new RecoveryCommands.RegionSelection();

    @Option(
        names = "--limit",
        defaultValue = "16",
        paramLabel = "N",
        description =
            "Maximum number of regions to print; 0 for no limit (default: ${DEFAULT-VALUE})")
    int limit;

    @Option(names = "--skip-tombstone", description = "Skip tombstone regions")
    boolean skipTombstone;

    @Override
    public Integer call() {
      return parent.ctl.withAnyStore(store -> {
        Collection<Long> selected = regions.selectedIds();
        List<RegionRecords> found =
            (selected == null ? store.regions() : selected)
                .stream().map(store::region).filter(this::shouldPrint).toList();
        parent.ctl.print(
            RecordJson.of(limit > 0 && found.size() > limit ? found.subList(0, limit) : found));
      });
    }

    private boolean shouldPrint(RegionRecords records) {
      RegionLocalState local = records.local();
      return !skipTombstone || local == null || local.getState() != PeerState.Tombstone;
    }
  }

  /** The {@code raft log} subcommand. */
  @Command(
      name = "log",
      mixinStandardHelpOptions = true,
      description = "Prints one entry of a region's Raft log.")
  static final class LogCommand implements Callable<Integer> {
    @ParentCommand RaftCommands parent;

    @Option(
        names = {"-r", "--region"},
        required = true,
        paramLabel = "ID",
        description = "Region ID")
    long region;

    @Option(
        names = {"-i", "--index"},
        required = true,
        paramLabel = "INDEX",
        description = "Index of the Raft log entry")
    long index;

    @Option(names = "--binary", description = "Print the entry's raw data, escaped")
    boolean binary;

    @Override
    public Integer call() {
      return parent.ctl.withAnyStore(store -> {
        Entry entry = store.entry(region, index);
        if (entry == null) {
          throw new TikvCtlException("region " + region + " has no Raft log entry " + index);
        }
        parent.ctl.print(
            "region id: "
                + region
                + "\nlog index: "
                + index
                + "\nterm: "
                + entry.getTerm()
                + "\ntype: "
                + entry.getEntryType()
                + "\nmsg len: "
                + entry.getData().size());
        parent.ctl.print(content(entry));
      });
    }

    private String content(Entry entry) {
      RaftCmdRequest command = binary ? null : command(entry);
      return command == null
          ? "data: " + KeyText.escape(entry.getData().toByteArray())
          : command.toString().stripTrailing();
    }

    /** Returns the command in a normal entry, or null if the entry holds none. */
    private static @Nullable RaftCmdRequest command(Entry entry) {
      if (entry.getEntryType() != EntryType.EntryNormal) {
        return null;
      }
      try {
        return RaftCmdRequest.parseFrom(entry.getData());
      } catch (InvalidProtocolBufferException e) {
        return null;
      }
    }
  }
}
