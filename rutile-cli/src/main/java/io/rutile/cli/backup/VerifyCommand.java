package io.rutile.cli.backup;

import io.rutile.backup.coordinator.BackupFolder;
import io.rutile.backup.coordinator.ToolException;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Sha256;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.backup.storage.Storages;
import io.rutile.proto.backup.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rutile backup verify}: whether everything of a backup is there as it was written. */
@Command(
    name = "verify",
    mixinStandardHelpOptions = true,
    description = "Reads all files of a backup and compares their checksums.")
final class VerifyCommand implements Callable<Integer> {
  private static final int BUFFER_BYTES = 1 << 20;

  @Spec @Nullable CommandSpec spec;

  @Parameters(paramLabel = "STORAGE", description = "where the backup is")
  String place = "";

  @Mixin StorageFlags crypter = new StorageFlags();

  @Override
  public Integer call() throws IOException {
    try (ObjectStorage storage = Storages.open(StorageUrl.parse(place, System.getenv()))) {
      BackupFolder folder = new BackupFolder(storage, crypter.cipher());
      List<File> files = folder.files(folder.read());
      try (Bar bar = new Bar("verify", files.size())) {
        for (File file : files) {
          check(storage, file);
          bar.step();
        }
      }
      if (spec != null) {
        PrintWriter out = spec.commandLine().getOut();
        out.println(files.size() + " files are as they were written");
        out.flush();
      }
      return 0;
    }
  }

  private static void check(ObjectStorage storage, File file) throws IOException {
    MessageDigest digest = Sha256.digest();
    try (InputStream in = storage.read(file.getName(), 0)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        digest.update(buffer, 0, read);
      }
    }
    if (!Arrays.equals(digest.digest(), file.getSha256().toByteArray())) {
      throw new ToolException(file.getName() + " is damaged");
    }
  }
}
