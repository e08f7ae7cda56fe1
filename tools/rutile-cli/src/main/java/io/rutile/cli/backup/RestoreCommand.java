package io.rutile.cli.backup;

import io.rutile.backup.coordinator.BackupException;
import io.rutile.backup.coordinator.RestoreCoordinator;
import io.rutile.backup.coordinator.RestoreSpec;
import io.rutile.backup.coordinator.Timestamps;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.proto.backup.CipherInfo;
import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile restore}: restores snapshot backups, and optionally a log backup. */
@Command(
    name = "restore",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Restores backups into a cluster that has no data in their key range. Checks all inputs"
          + " before writing, and compares checksums afterwards.",
      "Run the same command again to resume an interrupted restore."
    })
public final class RestoreCommand implements Runnable {
  @Spec CommandSpec spec;

  @Parameters(
      arity = "1..*",
      paramLabel = "STORAGE",
      description = "A full backup, followed by its incremental backups from oldest to newest")
  List<String> backups = List.of();

  @Mixin Cluster.Flags flags = new Cluster.Flags();

  @Option(
      names = "--log",
      defaultValue = "",
      paramLabel = "STORAGE",
      description =
          "Log backup for point-in-time recovery; must have started before the last backup")
  String log = "";

  @Option(
      names = "--to",
      defaultValue = "",
      paramLabel = "TIME",
      description =
          "With --log, the time to restore to: 2026-01-31T12:00:00Z or a TSO timestamp (default: the"
              + " log's checkpoint)")
  String to = "";

  @Option(
      names = "--concurrency",
      defaultValue = "4",
      description = "Number of files to restore in parallel (default: ${DEFAULT-VALUE})")
  int concurrency;

  @Option(
      names = "--skip-file-checksums",
      description =
          "Check only the sizes of the backup's files before writing, instead of reading them all."
              + " A corrupt file then fails the restore halfway")
  boolean skipFileChecksums;

  @Mixin CrypterFlags crypter = new CrypterFlags();

  @Mixin CrypterFlags.LogFlags logCrypter = new CrypterFlags.LogFlags();

  @Override
  public void run() {
    RestoreSpec restore =
        new RestoreSpec(
            backups.stream().map(url -> StorageUrl.parse(url, System.getenv())).toList(),
            crypter.cipher(),
            log(),
            concurrency,
            !skipFileChecksums);
    try (Cluster cluster = new Cluster(flags)) {
      print(new RestoreCoordinator(cluster.client(), ProgressBars.newContext()).run(restore));
    }
  }

  private Optional<RestoreSpec.Log> log() {
    CipherInfo cipher = logCrypter.cipher();
    if (log.isEmpty()) {
      if (!to.isEmpty()) {
        throw new BackupException("--to requires --log: a backup alone restores only its own time");
      }
      return Optional.empty();
    }
    OptionalLong restoreTs =
        to.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Timestamps.parse(to));
    return Optional.of(
        new RestoreSpec.Log(StorageUrl.parse(log, System.getenv()), cipher, restoreTs));
  }

  private void print(RestoreCoordinator.Result result) {
    PrintWriter out = spec.commandLine().getOut();
    if (result.expiredKeys() == 0) {
      out.println("checksums match");
    } else {
      out.println(
          result.expiredKeys()
              + " keys were skipped because their TTL expired; checksums match in the ranges"
              + " without them");
    }
    if (log.isEmpty()) {
      out.println(result.keys() + " keys are restored");
    } else {
      out.println("the log changed " + result.logKeys() + " keys");
      out.println(
          result.keys() + " keys are restored, up to " + Timestamps.format(result.restoreTs()));
    }
    result.warnings().forEach(warning -> out.println("warning: " + warning));
  }
}
