package io.rutile.backup.coordinator;

import io.rutile.base.error.RutileException;
import java.util.List;

/** Classifies stores' errors as transient or permanent. Stateless. */
final class StoreErrors {
  /** Backup and import errors carry only a message, so they are matched by substring, as in BR. */
  private static final List<String> PERMANENT =
      List.of(
          "kind: NotFound",
          "PermissionDenied",
          "FileCorrupted",
          "Corruption",
          "is corrupt",
          "default not found",
          "is below the GC safe point",
          "bad storage backend",
          "invalid storage URL",
          "invalid backup version");

  private StoreErrors() {}

  static boolean isPermanent(String message) {
    return PERMANENT.stream().anyMatch(message::contains);
  }

  /** Returns the message of a transient failure, and rethrows any other failure. */
  static String transientMessage(RutileException failure) {
    if (!failure.category().isTransient()) {
      throw failure;
    }
    return String.valueOf(failure.getMessage());
  }

  static BackupException failed(String operation, String reason) {
    return new BackupException(
        BackupException.Kind.FAILED,
        operation + " failed: " + reason + "; fix the cause and run the command again to resume");
  }
}
