package io.rutile.backup.log;

import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;

/** A failure of a log backup task, or of an operation on a log in external storage. */
public final class LogBackupException extends RutileException {
  private static final long serialVersionUID = 1;

  public enum Kind {
    /** A task exists already, or the storage holds another backup. */
    IN_USE("InUse", ErrorCategory.CALLER),
    /** The task's options would produce a log that cannot be restored. */
    UNSUPPORTED("Unsupported", ErrorCategory.CALLER),
    /** The storage holds no log. */
    NO_LOG("NoLog", ErrorCategory.CALLER),
    /** A timestamp is beyond the log's checkpoint. */
    BEYOND_CHECKPOINT("BeyondCheckpoint", ErrorCategory.CALLER),
    /** GC may have removed changes that are not in the log. */
    GC_PASSED_CHECKPOINT("GcPassedCheckpoint", ErrorCategory.CALLER),
    /** A file or a key of the log is missing or corrupt. */
    CORRUPT("MalformedMetadata", ErrorCategory.CORRUPTION);

    private final String name;
    private final ErrorCategory category;

    Kind(String name, ErrorCategory category) {
      this.name = name;
      this.category = category;
    }
  }

  private final Kind kind;

  LogBackupException(Kind kind, String message) {
    super("KV:LogBackup:" + kind.name, kind.category, message);
    this.kind = kind;
  }

  static LogBackupException corrupt(String name, Throwable cause) {
    LogBackupException e = new LogBackupException(Kind.CORRUPT, name + " is corrupt");
    e.initCause(cause);
    return e;
  }

  public Kind kind() {
    return kind;
  }
}
