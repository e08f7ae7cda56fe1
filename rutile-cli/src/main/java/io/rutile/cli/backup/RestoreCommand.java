package io.rutile.cli.backup;

import io.rutile.backup.coordinator.BackupFolder;
import io.rutile.backup.coordinator.LogRestore;
import io.rutile.backup.coordinator.Moment;
import io.rutile.backup.coordinator.Part;
import io.rutile.backup.coordinator.RestoreProgress;
import io.rutile.backup.coordinator.RestoreRun;
import io.rutile.backup.coordinator.ToolException;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.client.kv.Snapshot;
import io.rutile.client.kv.TxnClient;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.StorageBackend;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile restore}. */
@Command(
    name = "restore",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Brings backups into a cluster, which must have nothing in their ranges.",
      "The same command again goes on with a restore that was interrupted."
    })
public final class RestoreCommand implements Callable<Integer> {
  @Spec @Nullable CommandSpec spec;

  @Parameters(
      arity = "1..*",
      paramLabel = "STORAGE",
      description = "a full backup, then those of what has changed since, in their order")
  List<String> places = List.of();

  @Mixin Cluster.Flags flags = new Cluster.Flags();

  @Option(
      names = "--log",
      defaultValue = "",
      paramLabel = "STORAGE",
      description = "a log of changes, which has to begin before the last backup")
  String log = "";

  @Option(
      names = "--to",
      defaultValue = "",
      paramLabel = "TIME",
      description = "how far the log is followed (default: as far as it is complete)")
  String to = "";

  @Option(
      names = "--concurrency",
      defaultValue = "4",
      description = "regions that are restored at a time (default: ${DEFAULT-VALUE})")
  int concurrency;

  @Mixin StorageFlags crypter = new StorageFlags();

  @Mixin StorageFlags.OfLog logCrypter = new StorageFlags.OfLog();

  @Override
  public Integer call() {
    CipherInfo cipher = crypter.cipher();
    CipherInfo logCipher = logCrypter.cipher();
    try (Cluster cluster = new Cluster(flags)) {
      long last = 0;
      long keys = 0;
      for (String place : places) {
        StorageBackend backend = StorageUrl.parse(place, System.getenv());
        try (ObjectStorage storage = Storages.open(backend)) {
          BackupFolder folder = new BackupFolder(storage, cipher);
          BackupMeta meta = folder.read();
          check(place, meta, last);
          last = meta.getEndVersion();
          List<File> files = folder.files(meta);
          keys += files.stream().mapToLong(File::getTotalKvs).sum();
          RestoreProgress progress = new RestoreProgress(storage, cluster.pd().clusterId());
          if (meta.getStartVersion() == 0 && !progress.isBegun()) {
            requireEmpty(cluster, meta);
          }
          new RestoreRun(cluster, backend, cipher, progress, concurrency).run(meta, Part.of(files));
        }
      }
      String upTo = log.isEmpty() ? "" : ", up to " + Moment.text(follow(cluster, last, logCipher));
      places.forEach(place -> forget(cluster, place));
      if (spec != null) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(keys + " keys are restored" + upTo);
        out.flush();
      }
      return 0;
    }
  }

  /** Until all is restored, a second try has to know what it need not do again. */
  private static void forget(Cluster cluster, String place) {
    try (ObjectStorage storage = Storages.open(StorageUrl.parse(place, System.getenv()))) {
      new RestoreProgress(storage, cluster.pd().clusterId()).finish();
    }
  }

  private long follow(Cluster cluster, long backupTs, CipherInfo cipher) {
    StorageBackend backend = StorageUrl.parse(log, System.getenv());
    try (ObjectStorage storage = Storages.open(backend)) {
      BackupMeta begin = new BackupFolder(storage, CipherInfo.getDefaultInstance()).read();
      if (Long.compareUnsigned(begin.getStartVersion(), backupTs) > 0) {
        throw new ToolException(
            "the log begins at " + Moment.text(begin.getStartVersion()) + ", after the backup");
      }
      return new LogRestore(cluster, backend, storage, cipher)
          .run(backupTs, to.isEmpty() ? 0 : Moment.parse(to));
    }
  }

  private static void check(String place, BackupMeta meta, long last) {
    if (!meta.getIsRawKv() && !meta.getIsTxnKv()) {
      throw new ToolException(place + " is a backup of tables, which BR restores");
    }
    if (meta.getStartVersion() != last) {
      throw new ToolException(
          place
              + (meta.getStartVersion() == 0
                  ? " is a full backup, which comes first"
                  : " has what changed since another backup than the one before it"));
    }
  }

  /** Old values would stand beside those of the backup, and newer ones hide them. */
  private static void requireEmpty(Cluster cluster, BackupMeta meta) {
    if (meta.getIsRawKv()) {
      return;
    }
    TxnClient client = cluster.transactions(cluster.apiVersion());
    Snapshot now = client.snapshot(client.timestamp());
    boolean empty =
        meta.getRawRangesList().stream()
            .allMatch(range ->
                now.scan(range.getStartKey().toByteArray(), range.getEndKey().toByteArray(), 1)
                    .isEmpty());
    if (!empty) {
      throw new ToolException("the cluster has data in the range of the backup");
    }
  }
}
