package io.rutile.backup.coordinator;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/**
 * Thrown when a backup or restore is rejected or fails. The message gives the cause and the fix.
 */
public final class BackupException extends RutileException {
  private static final long serialVersionUID = 1;

  /**
   * The cause. Nothing has been written to the cluster, except with the last two kinds, or if GC
   * passed the restored history during the restore.
   */
  public enum Kind {
    INVALID_ARGUMENT,
    /** The backups, the log and the cluster do not match each other. */
    INCOMPATIBLE,
    /** A file is missing or corrupt, or the key is wrong. */
    CORRUPT,
    /** The log starts after the backup, or was truncated past it. */
    LOG_TRUNCATED,
    /** The restore point is after the log's checkpoint. */
    BEYOND_CHECKPOINT,
    /** Data changed between the backup and the restore point without being logged. */
    LOG_GAP,
    TARGET_NOT_EMPTY,
    GC_SAFE_POINT_EXCEEDED,
    /** The data is newer than the target cluster's timestamps. */
    TSO_BEHIND,
    /** The restored data differs from the backup. */
    CHECKSUM_MISMATCH,
    /** The cluster or the storage failed. Running the same operation again resumes it. */
    FAILED
  }

  private final Kind kind;

  /** An invalid argument. */
  public BackupException(String message) {
    this(Kind.INVALID_ARGUMENT, message);
  }

  BackupException(Kind kind, String message) {
    super("KV:Backup:Refused", ErrorCategory.CALLER, message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
