package io.rutile.cli.tikvctl;

import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.store.region.InitialStates;
import io.rutile.store.repair.OfflineRepair;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;

/** Subcommands that edit the Raft state of a stopped store, bypassing consensus. */
final class RecoveryCommands {
  private RecoveryCommands() {}

  /** The region selection. Exactly one of the two flags is required. */
  static final class RegionSelection {
    @Option(
        names = {"-r", "--regions"},
        split = ",",
        paramLabel = "ID",
        description = "IDs of the regions to select")
    @Nullable Set<Long> ids;

    @Option(names = "--all-regions", description = "Select all regions of the store")
    boolean all;

    /** Returns the selected region IDs, or null if all regions are selected. */
    @Nullable Set<Long> selectedIds() {
      return all ? null : ids;
    }
  }

  /** The {@code unsafe-recover} subcommand. */
  @Command(
      name = "unsafe-recover",
      mixinStandardHelpOptions = true,
      synopsisSubcommandLabel = "COMMAND",
      description = "Recovers regions that permanently lost their quorum. May lose committed data.",
      subcommands = {RemoveFailStores.class, DropUnapplied.class})
  static final class UnsafeRecover {
    @ParentCommand TikvCtlCommand ctl;
  }

  /** The {@code unsafe-recover remove-fail-stores} subcommand. */
  @Command(
      name = "remove-fail-stores",
      mixinStandardHelpOptions = true,
      description =
          "Removes the peers on failed stores from this store's regions. Run it on every"
              + " surviving store before restarting any of them.")
  static final class RemoveFailStores implements Callable<Integer> {
    @ParentCommand UnsafeRecover parent;

    @Option(
        names = {"-s", "--stores"},
        split = ",",
        required = true,
        paramLabel = "ID",
        description = "IDs of the failed stores")
    Set<Long> stores;

    @ArgGroup(multiplicity = "1")
    RegionSelection regions = new RegionSelection();

    @Option(
        names = "--promote-learner",
        description = "Promote a learner to voter if it is the only remaining peer")
    boolean promoteLearner;

    @Override
    public Integer call() {
      TikvCtlCommand ctl = parent.ctl;
      return ctl.withLocalStore(store -> {
        OfflineRepair repair = new OfflineRepair(store.records());
        List<OfflineRepair.Change> changes =
            repair.removeFailedStores(stores, regions.selectedIds(), promoteLearner);
        for (OfflineRepair.Change change : changes) {
          ctl.print(
              "region "
                  + change.regionId()
                  + ": "
                  + formatPeers(change.before())
                  + " -> "
                  + formatPeers(change.after()));
        }
        ctl.print("removed the failed stores from " + changes.size() + " regions");
        for (long id : repair.unappliedMemberChanges(regions.selectedIds())) {
          ctl.print(
              "warning: the Raft log of region "
                  + id
                  + " has an unapplied conf change that may restore the failed peers; use"
                  + " drop-unapplied-raftlog to drop it");
        }
      });
    }

    private static String formatPeers(List<Peer> peers) {
      return peers.stream()
          .map(peer -> peer.getId() + "@" + peer.getStoreId() + " " + peer.getRole())
          .collect(Collectors.joining(", ", "[", "]"));
    }
  }

  /** The {@code unsafe-recover drop-unapplied-raftlog} subcommand. */
  @Command(
      name = "drop-unapplied-raftlog",
      mixinStandardHelpOptions = true,
      description = "Drops the Raft log entries after each region's applied index.")
  static final class DropUnapplied implements Callable<Integer> {
    @ParentCommand UnsafeRecover parent;

    @ArgGroup(multiplicity = "1")
    RegionSelection regions = new RegionSelection();

    @Override
    public Integer call() {
      return parent.ctl.withLocalStore(store -> {
        List<Long> regionIds =
            new OfflineRepair(store.records()).dropUnappliedLog(regions.selectedIds());
        regionIds.forEach(
            id -> parent.ctl.print("region " + id + ": no unapplied Raft log entries"));
        parent.ctl.print(
            "dropped the unapplied Raft log entries of " + regionIds.size() + " regions");
      });
    }
  }

  /** The {@code tombstone} subcommand. */
  @Command(
      name = "tombstone",
      mixinStandardHelpOptions = true,
      description =
          "Sets regions whose peer was removed from this store to tombstone; their data"
              + " is deleted.")
  static final class Tombstone implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-r", "--regions"},
        split = ",",
        required = true,
        paramLabel = "ID",
        description = "IDs of the regions to set to tombstone")
    Set<Long> ids;

    @ArgGroup(multiplicity = "1")
    Confirmation confirmation = new Confirmation();

    /** Either PD confirms that the peers were removed, or the check is skipped. */
    static final class Confirmation {
      @Option(
          names = {"-p", "--pd"},
          split = ",",
          paramLabel = "ADDR",
          description = "PD endpoints, used to check that the peers were removed")
      @Nullable List<String> pd;

      @Option(
          names = "--force",
          description = "Set the regions to tombstone without checking with PD")
      boolean force;
    }

    @Override
    public Integer call() {
      List<String> pd = confirmation.pd;
      List<Region> pdRegions =
          pd == null
              ? List.of()
              : ctl.withPd(pd, client -> ids.stream().map(id -> regionOf(client, id)).toList());
      return ctl.withLocalStore(store -> {
        OfflineRepair repair = new OfflineRepair(store.records());
        if (pd == null) {
          repair.tombstoneByForce(ids);
        } else {
          repair.tombstone(pdRegions);
        }
        ctl.print("set " + ids.size() + " regions to tombstone");
      });
    }
  }

  static Region regionOf(PdClient pd, long id) {
    return PdClient.await(pd.getRegionById(id))
        .map(RegionInfo::region)
        .orElseThrow(() -> new TikvCtlException("no such region in pd: " + id));
  }

  /** The {@code recreate-region} subcommand. */
  @Command(
      name = "recreate-region",
      mixinStandardHelpOptions = true,
      description =
          "Recreates a region that was lost on all stores as an empty region, with new"
              + " IDs and a single peer on this store.")
  static final class RecreateRegion implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Option(
        names = {"-p", "--pd"},
        split = ",",
        required = true,
        paramLabel = "ADDR",
        description = "PD endpoints, used to look up the lost region")
    List<String> pd;

    @Option(
        names = {"-r", "--region"},
        required = true,
        paramLabel = "ID",
        description = "ID of the lost region")
    long id;

    @Override
    public Integer call() {
      return ctl.withLocalStore(store -> {
        long storeId = store.records().ident().getStoreId();
        Region replacement = ctl.withPd(pd, client -> newReplacementRegion(client, storeId));
        new OfflineRepair(store.records()).recreate(replacement);
        ctl.print(
            "created region "
                + replacement.getId()
                + " with peer "
                + replacement.getPeers(0).getId()
                + " for the key range of region "
                + id);
      });
    }

    private Region newReplacementRegion(PdClient client, long storeId) {
      Region lost = regionOf(client, id);
      Region.Builder replacement =
          lost.toBuilder()
              .setId(PdClient.await(client.allocId(1)))
              .clearPeers()
              .addPeers(
                  Peer.newBuilder().setId(PdClient.await(client.allocId(1))).setStoreId(storeId));
      replacement
          .getRegionEpochBuilder()
          .setVersion(lost.getRegionEpoch().getVersion() + 1)
          .setConfVer(InitialStates.EPOCH.getConfVer());
      return replacement.build();
    }
  }
}
