package io.rutile.client;

/** The timestamp is below the GC safe point, so the versions that it needs may be gone. */
public final class SnapshotTooOldException extends RutileClientException {
  /** Creates an exception with the given message. */
  public SnapshotTooOldException(String message) {
    super(message);
  }
}
