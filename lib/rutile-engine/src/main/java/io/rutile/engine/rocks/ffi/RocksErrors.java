package io.rutile.engine.rocks.ffi;

import io.rutile.engine.api.EngineException;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Translates RocksDB's status codes to {@link EngineException}s. Corruption is reported from here,
 * since failed reads and writes pass through it.
 */
public final class RocksErrors {
  private RocksErrors() {}

  /**
   * Returns the exception to throw, prefixed with {@code context}: a directory, file or operation.
   */
  public static EngineException translate(String context, RocksDBException e) {
    EngineException.Kind kind = kindOf(e);
    String cause =
        kind == EngineException.Kind.LOCKED
            ? "another store or tool is using this directory; stop it, or use another data directory"
            : e.getMessage();
    String message = context + ": " + cause;
    EngineException translated =
        new EngineException(kind, message, e, CorruptionReports.dataFileIn(message));
    if (translated.kind() == EngineException.Kind.CORRUPTION) {
      CorruptionReports.report(translated);
    }
    return translated;
  }

  /** Whether a read stopped at a limit in its options: the read tier or maximum skipped entries. */
  public static boolean isIncomplete(RocksDBException e) {
    Status status = e.getStatus();
    return status != null && status.getCode() == Status.Code.Incomplete;
  }

  /**
   * Whether the call changed nothing and may succeed if repeated. An ingest that raced with a flush
   * gets {@code TryAgain}, and a stalled write gets {@code Incomplete}. A full disk is left to the
   * caller, which has to report it.
   */
  public static boolean isTransient(RocksDBException e) {
    Status status = e.getStatus();
    if (status == null || isFullDisk(e)) {
      return false;
    }
    return switch (status.getCode()) {
      case TryAgain, Busy, TimedOut, Incomplete -> true;
      case Ok,
          NotFound,
          Corruption,
          NotSupported,
          InvalidArgument,
          IOError,
          MergeInProgress,
          ShutdownInProgress,
          Aborted,
          Expired,
          Undefined ->
          false;
    };
  }

  /** Whether an ingest that may not flush was refused because a memtable overlaps its files. */
  public static boolean requiresFlush(RocksDBException e) {
    return String.valueOf(e.getMessage()).contains("External file requires flush");
  }

  /** Whether a file was not synced only because an earlier append to it had failed. */
  public static boolean followsFailedAppend(String message) {
    return message.contains("Writer has previous error");
  }

  /**
   * Whether the error is a full disk. Also matches on the message, because a stalled write gets
   * only the text of the original error, and RocksJava has no status code for a compaction that
   * lacks space.
   */
  private static boolean isFullDisk(RocksDBException e) {
    String message = String.valueOf(e.getMessage());
    return e.getStatus().getSubCode() == Status.SubCode.NoSpace
        || message.contains("No space left on device")
        || message.startsWith("Compaction too large");
  }

  public static EngineException.Kind kindOf(RocksDBException e) {
    Status status = e.getStatus();
    if (status == null) {
      return EngineException.Kind.IO;
    }
    if (isFullDisk(e)) {
      return EngineException.Kind.NO_SPACE;
    }
    return switch (status.getCode()) {
      case Corruption -> EngineException.Kind.CORRUPTION;
      case InvalidArgument, NotSupported -> EngineException.Kind.INVALID_ARGUMENT;
      case ShutdownInProgress -> EngineException.Kind.CLOSED;
      case IOError -> kindOfIoError(String.valueOf(e.getMessage()));
      case Ok,
          NotFound,
          MergeInProgress,
          Incomplete,
          TimedOut,
          Aborted,
          Busy,
          Expired,
          TryAgain,
          Undefined ->
          EngineException.Kind.IO;
    };
  }

  private static EngineException.Kind kindOfIoError(String message) {
    if (CorruptionReports.isLostData(message)) {
      return EngineException.Kind.CORRUPTION;
    }
    return isLockFailure(message) ? EngineException.Kind.LOCKED : EngineException.Kind.IO;
  }

  /** Matches RocksDB's two messages for an already held LOCK file, which has no status code. */
  private static boolean isLockFailure(String message) {
    return message.contains("LOCK")
        && (message.contains("lock hold by current process")
            || message.contains("While lock file"));
  }
}
