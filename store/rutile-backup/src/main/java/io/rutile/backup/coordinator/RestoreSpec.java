package io.rutile.backup.coordinator;

import io.rutile.backup.storage.StorageUrl;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.StorageBackend;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What to restore.
 *
 * @param backups a full backup followed by its incremental backups, or raw backups of disjoint keys
 * @param cipher the cipher of the backups
 * @param log the log backup for point-in-time recovery
 * @param concurrency how many files are restored at a time
 * @param readFiles whether to compare the SHA-256 of every backup file before the first write;
 *     otherwise only sizes are compared, and a corrupt file fails the restore halfway
 */
public record RestoreSpec(
    List<StorageBackend> backups,
    CipherInfo cipher,
    Optional<Log> log,
    int concurrency,
    boolean readFiles) {

  /**
   * A log backup to apply after the last backup.
   *
   * @param restoreTs the restore point, or empty to restore to the log's checkpoint
   */
  public record Log(StorageBackend storage, CipherInfo cipher, OptionalLong restoreTs) {
    /** Omits the credentials. */
    @Override
    public String toString() {
      return "log " + StorageUrl.describe(storage);
    }
  }

  public RestoreSpec {
    backups = List.copyOf(backups);
    if (backups.isEmpty()) {
      throw new BackupException("no backup to restore");
    }
    if (concurrency < 1) {
      throw new BackupException("--concurrency must be at least 1");
    }
  }

  /** Omits the credentials. */
  @Override
  public String toString() {
    return "restore of " + backups.stream().map(StorageUrl::describe).toList();
  }
}
