package io.rutile.cli.backup;

import io.rutile.backup.coordinator.BackupVerifier;
import io.rutile.backup.storage.StorageUrl;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile backup verify}: checks the files of a backup. */
@Command(
    name = "verify",
    mixinStandardHelpOptions = true,
    description = "Reads every file of a backup and checks its size and SHA-256.")
final class VerifyCommand implements Runnable {
  @Spec CommandSpec spec;

  @Parameters(paramLabel = "STORAGE", description = "Location of the backup")
  String storage = "";

  @Mixin CrypterFlags crypter = new CrypterFlags();

  @Override
  public void run() {
    int files =
        new BackupVerifier(ProgressBars.newContext())
            .verify(StorageUrl.parse(storage, System.getenv()), crypter.cipher());
    spec.commandLine().getOut().println(files + " files verified");
  }
}
