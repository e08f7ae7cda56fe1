package io.rutile.cli.tikvctl;

import io.rutile.base.clock.Clock;
import io.rutile.engine.rocks.FileCheck;
import io.rutile.server.node.FileEncryption;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParentCommand;

/** What the store is, and whether it is sound. */
final class IdentityVerbs {
  private IdentityVerbs() {}

  /** {@code bad-regions}. */
  @Command(
      name = "bad-regions",
      mixinStandardHelpOptions = true,
      description = "Reads all records and logs and names the regions that could not be served.")
  static final class BadRegions implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Override
    public Integer call() {
      return ctl.withStore(store -> {
        Map<Long, String> bad = store.records().badRegions();
        bad.forEach((id, reason) -> ctl.print(id + ": " + reason));
        if (bad.isEmpty()) {
          ctl.print("all regions are healthy");
        }
      });
    }
  }

  /** {@code bad-ssts}. */
  @Command(
      name = "bad-ssts",
      mixinStandardHelpOptions = true,
      description =
          "Reads all data files of a store that does not run, even if it does not start, and names"
              + " the damaged ones.")
  static final class BadFiles implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Override
    public Integer call() {
      Map<Path, String> damaged =
          FileCheck.damaged(
              ctl.loaded().engineDir(), FileEncryption.engineKeys(ctl.loaded(), Clock.system()));
      damaged.forEach((file, reason) -> ctl.print(file + ": " + reason));
      ctl.print(
          damaged.isEmpty()
              ? "all data files are sound"
              : "damaged files: "
                  + damaged.size()
                  + "; start this store anew with an empty"
                  + " directory, and its replicas are made from others");
      return damaged.isEmpty() ? 0 : 1;
    }
  }

  /** {@code show-cluster-id}. */
  @Command(
      name = "show-cluster-id",
      aliases = "cluster",
      mixinStandardHelpOptions = true,
      description = "Prints the id of the cluster that the store belongs to.")
  static final class ShowClusterId implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Override
    public Integer call() {
      return ctl.withView(
          store -> ctl.print("cluster-id: " + Long.toUnsignedString(store.clusterId())));
    }
  }

  /** {@code store}. */
  @Command(
      name = "store",
      mixinStandardHelpOptions = true,
      description = "Prints the store's id and the API version of its data.")
  static final class StoreId implements Callable<Integer> {
    @ParentCommand TikvCtlCommand ctl;

    @Override
    public Integer call() {
      return ctl.withView(store -> {
        ctl.print("store id: " + store.storeId());
        ctl.print("api version: " + store.apiVersion());
      });
    }
  }
}
