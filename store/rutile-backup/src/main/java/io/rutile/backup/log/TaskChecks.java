package io.rutile.backup.log;

import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.backup.StreamBackupTaskInfo;
import java.util.Locale;
import java.util.Set;

/** Rejects tasks whose log could not be restored. Stores check too, as BR does not. Stateless. */
final class TaskChecks {
  /** The offline tiers of Azure and S3. The archive class of GCS is readable at once. */
  private static final Set<String> OFFLINE_CLASSES = Set.of("ARCHIVE", "GLACIER", "DEEP_ARCHIVE");

  private TaskChecks() {}

  static void requireRestorable(StreamBackupTaskInfo task) {
    StorageBackend storage = task.getStorage();
    String storageClass =
        storage.hasS3()
            ? storage.getS3().getStorageClass()
            : storage.getAzureBlobStorage().getStorageClass();
    if (OFFLINE_CLASSES.contains(storageClass.toUpperCase(Locale.ROOT))) {
      throw new LogBackupException(
          LogBackupException.Kind.UNSUPPORTED,
          "a log backup must be able to read its files; use a storage-class or access-tier other than "
              + storageClass);
    }
    if (task.getSecurityConfig().getMasterKeyConfig().getMasterKeysList().stream()
        .anyMatch(key -> key.getKms().getVendor().equals("azure"))) {
      throw new LogBackupException(
          LogBackupException.Kind.UNSUPPORTED,
          "BR cannot restore a log whose master key is in Azure Key Vault; stop the task, start one"
              + " with another master key, and take a full backup");
    }
  }
}
