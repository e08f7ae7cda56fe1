package io.rutile.cli.tikvctl;

import io.rutile.base.clock.Clock;
import io.rutile.engine.rocks.FileCheck;
import io.rutile.server.node.FileEncryption;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParentCommand;

/** Subcommands that print a store's identity and check its integrity. */
final class IdentityCommands {
  private IdentityCommands() {}

  /** The {@code bad-regions} subcommand. */
  @Command(
      name = "bad-regions",
      mixinStandardHelpOptions = true,
      description = "Checks the metadata and Raft log of every region and lists the bad regions.")
  static final class BadRegions implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Override
    public Integer call() {
      return ctl.withLocalStore(store -> {
        Map<Long, String> bad = store.records().badRegions();
        bad.forEach((id, reason) -> ctl.print(id + ": " + reason));
        if (bad.isEmpty()) {
          ctl.print("all regions are healthy");
        }
      });
    }
  }

  /** The {@code bad-ssts} subcommand. */
  @Command(
      name = "bad-ssts",
      mixinStandardHelpOptions = true,
      description =
          "Checks all SST files of a stopped store, even one that fails to start, and"
              + " lists the corrupt and missing ones.")
  static final class BadSsts implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Override
    public Integer call() {
      Map<Path, String> corrupt =
          FileCheck.corruptFiles(
              ctl.requireConfig().engineDir(),
              FileEncryption.engineKeys(ctl.requireConfig(), Clock.system()));
      corrupt.forEach((file, reason) -> ctl.print(file + ": " + reason));
      ctl.print(
          corrupt.isEmpty()
              ? "no corrupt SST files found"
              : "corrupt files: "
                  + corrupt.size()
                  + "; restart this store with an empty data directory to rebuild its replicas"
                  + " from other stores");
      return corrupt.isEmpty() ? 0 : 1;
    }
  }

  /** The {@code show-cluster-id} subcommand. */
  @Command(
      name = "show-cluster-id",
      aliases = "cluster",
      mixinStandardHelpOptions = true,
      description = "Prints the store's cluster ID.")
  static final class ShowClusterId implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Override
    public Integer call() {
      return ctl.withAnyStore(
          store -> ctl.print("cluster-id: " + Long.toUnsignedString(store.clusterId())));
    }
  }

  /** The {@code store} subcommand. */
  @Command(
      name = "store",
      mixinStandardHelpOptions = true,
      description = "Prints the store ID and the API version of its data.")
  static final class StoreId implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Override
    public Integer call() {
      return ctl.withAnyStore(store -> {
        ctl.print("store id: " + store.storeId());
        ctl.print("api version: " + store.apiVersion());
      });
    }
  }
}
