package io.rutile.cli.backup;

import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.Timestamps;
import io.rutile.backup.log.LogTask;
import io.rutile.backup.log.LogTruncation;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.metapb.Store;
import java.io.PrintWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile log-backup}: manages the log backup task for point-in-time recovery. */
@Command(
    name = "log-backup",
    mixinStandardHelpOptions = true,
    description =
        "Logs every committed change to external storage for point-in-time recovery (PITR):"
            + " rutile restore BACKUP --log STORAGE --to TIME.")
public final class LogBackupCommand implements Runnable {
  @Spec @Nullable CommandSpec spec;

  @Override
  public void run() {
    if (spec != null) {
      throw new ParameterException(
          spec.commandLine(), "Missing command: start, status, stop or truncate");
    }
  }

  private void print(String line) {
    if (spec != null) {
      PrintWriter out = spec.commandLine().getOut();
      out.println(line);
      out.flush();
    }
  }

  @Command(
      description = "Starts the task. Take a full backup afterwards: a log needs one as its base.")
  void start(
      @Parameters(
              paramLabel = "STORAGE",
              description =
                  "An empty directory or bucket prefix, in the same format as for rutile backup")
          String location,
      @Mixin Cluster.Flags flags,
      @Mixin CrypterFlags.LogFlags crypter) {
    CipherInfo cipher = crypter.cipher();
    StorageBackend backend = StorageUrl.parseForTask(location, System.getenv());
    try (Cluster cluster = new Cluster(flags)) {
      for (Store store : cluster.dataStores()) {
        if (!cluster.stores().logsChanges(store.getId())) {
          throw new BackupException(
              "log-backup.enable is false on the store at "
                  + store.getAddress()
                  + "; if that is a gateway, use PD's own address");
        }
      }
      long startTs = cluster.logAdmin().start(cluster.pd().clusterId(), backend, cipher);
      print("log backup started; logging changes since " + Timestamps.format(startTs));
      if (!backend.getS3().getSessionToken().isEmpty()) {
        print("warning: the log will stop when the session-token in its URL expires");
      } else if (backend.hasS3() && backend.getS3().getAccessKey().isEmpty()) {
        print("each store uses its own AWS credentials; confirm with rutile log-backup status");
      }
    }
  }

  @Command(
      description =
          "Shows the checkpoint and what holds it back. Exits with 1 if an error has stopped the"
              + " task.")
  int status(@Mixin Cluster.Flags flags) {
    try (Cluster cluster = new Cluster(flags)) {
      List<LogTask> tasks = cluster.logAdmin().status();
      if (tasks.isEmpty()) {
        print("no log backup task is running");
      }
      tasks.forEach(task -> print(task, PdClient.await(cluster.pd().tso())));
      boolean failed = tasks.stream().anyMatch(task -> task.state() == LogTask.State.FAILED);
      return failed ? ExitCode.SOFTWARE : ExitCode.OK;
    }
  }

  private void print(LogTask task, long now) {
    String state =
        switch (task.state()) {
          case RUNNING -> ": ";
          case PAUSED -> " is paused; ";
          case FAILED -> " is paused because of an error; ";
        };
    long checkpoint = task.storageCheckpoint();
    print(
        task.name()
            + state
            + (checkpoint == 0
                ? "no checkpoint yet"
                : "complete up to " + Timestamps.format(checkpoint)));
    long lagMillis =
        TimeStamp.physicalMillis(now)
            - TimeStamp.physicalMillis(Math.max(checkpoint, task.info().getStartTs()));
    print("  checkpoint lag: " + lagMillis / 1000 + " s");
    print("  storage: " + StorageUrl.describe(task.info().getStorage()));
    for (StreamBackupError error : task.currentErrors()) {
      String status = LogTask.isStall(error) ? " is stalled: " : " has failed: ";
      print("  store " + error.getStoreId() + status + error.getErrorMessage());
    }
  }

  @Command(description = "Stops the task. The log stays valid up to its checkpoint.")
  void stop(@Mixin Cluster.Flags flags) {
    try (Cluster cluster = new Cluster(flags)) {
      cluster.logAdmin().stop();
      print("log backup stopped");
    }
  }

  @Command(
      description =
          "Deletes the part of a log that only older backups need. Run it again if it is"
              + " interrupted.")
  void truncate(
      @Parameters(
              arity = "0..1",
              paramLabel = "STORAGE",
              description =
                  "Location of the log backup (default: the storage of the cluster's task)")
          @Nullable String location,
      @Option(
              names = "--until",
              required = true,
              paramLabel = "TIME",
              description =
                  "Time of the oldest backup that the log must still cover: 2026-01-31T12:00:00Z"
                      + " or a TSO timestamp")
          String until,
      @Mixin Cluster.Flags flags) {
    long untilTs = Timestamps.parse(until);
    StorageBackend backend =
        location == null ? storageOfTask(flags) : StorageUrl.parse(location, System.getenv());
    try (ObjectStorage storage = Storages.open(backend)) {
      LogTruncation.Result result = LogTruncation.run(storage, untilTs);
      print(
          "deleted "
              + result.dataObjects()
              + " data files; the log is truncated until "
              + Timestamps.format(result.truncatedTs()));
    }
  }

  private static StorageBackend storageOfTask(Cluster.Flags flags) {
    try (Cluster cluster = new Cluster(flags)) {
      return cluster.logAdmin().status().stream()
          .findFirst()
          .orElseThrow(
              () -> new BackupException("no log backup task exists; name the log's STORAGE"))
          .info()
          .getStorage();
    }
  }
}
