package io.rutile.cli.backup;

import io.rutile.backup.coordinator.BackupFolder;
import io.rutile.backup.coordinator.Moment;
import io.rutile.backup.coordinator.ToolException;
import io.rutile.backup.log.LogTasks;
import io.rutile.backup.log.PdTaskBoard;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.base.codec.TimeStamp;
import io.rutile.client.pd.PdClient;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.backup.StreamBackupError;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import io.rutile.proto.metapb.Store;
import java.io.PrintWriter;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile log-backup}. */
@Command(
    name = "log-backup",
    mixinStandardHelpOptions = true,
    description =
        "Has the stores log every change to a storage, so that a backup can be brought up to any"
            + " later moment: rutile restore BACKUP --log STORAGE --to TIME.")
public final class LogBackupCommand implements Runnable {
  private static final String TASK = "rutile";

  @Spec @Nullable CommandSpec spec;

  @Override
  public void run() {
    if (spec != null) {
      throw new ParameterException(spec.commandLine(), "start, status or stop?");
    }
  }

  private void with(Cluster.Flags flags, Consumer<Cluster> work) {
    try (Cluster cluster = new Cluster(flags)) {
      work.accept(cluster);
    }
  }

  private void print(String line) {
    if (spec != null) {
      PrintWriter out = spec.commandLine().getOut();
      out.println(line);
      out.flush();
    }
  }

  private static LogTasks tasks(Cluster cluster) {
    return new LogTasks(new PdTaskBoard(cluster.pd()));
  }

  @Command(description = "Begins. Take a backup afterwards: a log alone restores nothing.")
  void start(
      @Parameters(paramLabel = "STORAGE", description = "a place of its own, as for rutile backup")
          String place,
      @Mixin Cluster.Flags flags,
      @Mixin StorageFlags.OfLog crypter) {
    CipherInfo cipher = crypter.cipher();
    StorageBackend backend = StorageUrl.parse(place, System.getenv());
    with(
        flags,
        cluster -> {
          LogTasks tasks = tasks(cluster);
          if (!tasks.all().isEmpty()) {
            throw new ToolException("a task runs already: " + tasks.all().getFirst().name());
          }
          for (Store store : cluster.members()) {
            if (!cluster.stores().logsChanges(store.getId())) {
              throw new ToolException(
                  "log-backup.enable is false on the store at " + store.getAddress());
            }
          }
          long now = PdClient.await(cluster.pd().tso());
          try (ObjectStorage storage = Storages.create(backend)) {
            BackupFolder folder = new BackupFolder(storage, CipherInfo.getDefaultInstance());
            if (folder.earlier().isPresent()) {
              throw new ToolException("there is a backup; give the log a place of its own");
            }
            folder.lock();
            folder.finish(
                BackupMeta.newBuilder()
                    .setClusterId(cluster.pd().clusterId())
                    .setStartVersion(now)
                    .build());
          }
          tasks.start(task(backend, now, cipher));
          print("changes since " + Moment.text(now) + " are logged");
        });
  }

  private static StreamBackupTaskInfo task(StorageBackend backend, long from, CipherInfo cipher) {
    StreamBackupTaskInfo.Builder task =
        StreamBackupTaskInfo.newBuilder()
            .setName(TASK)
            .setStorage(backend)
            .setStartTs(from)
            .setEndTs(Long.MAX_VALUE)
            .addTableFilter("*.*")
            .setCompressionType(CompressionType.ZSTD);
    if (!cipher.getCipherKey().isEmpty()) {
      task.getSecurityConfigBuilder().setPlaintextDataKey(cipher);
    }
    return task.build();
  }

  @Command(description = "Says up to when the log is complete, and what has failed since.")
  void status(@Mixin Cluster.Flags flags) {
    with(
        flags,
        cluster -> {
          List<LogTasks.Task> all = tasks(cluster).all();
          if (all.isEmpty()) {
            print("no task runs");
          }
          for (LogTasks.Task task : all) {
            long reached = tasks(cluster).globalCheckpoint(task.name());
            print(
                task.name()
                    + (task.paused() ? " is paused; " : ": ")
                    + (reached == 0
                        ? "nothing is complete yet"
                        : "complete up to " + Moment.text(reached)));
            for (StreamBackupError error : tasks(cluster).errors(task.name())) {
              if (error.getHappenAt() > TimeStamp.physicalMillis(reached)) {
                print(
                    "  store "
                        + error.getStoreId()
                        + " has failed since: "
                        + error.getErrorMessage());
              }
            }
          }
        });
  }

  @Command(description = "Ends. What is logged stays.")
  void stop(@Mixin Cluster.Flags flags) {
    with(
        flags,
        cluster -> {
          LogTasks tasks = tasks(cluster);
          tasks.all().forEach(task -> tasks.stop(task.name()));
          print("changes are not logged any more");
        });
  }
}
