package io.rutile.backup.export;

import io.rutile.proto.backup.BackupRequest;
import io.rutile.proto.backup.Noop;
import io.rutile.proto.backup.StorageBackend;
import java.util.Arrays;

/**
 * What a store does with the keys of a backup request. A restore uses the modes other than {@link
 * #EXPORT} to inspect its target. They are sent in the request's {@code unique_id} together with
 * the noop storage, so a store that does not support them runs an equivalent, slower backup.
 */
public enum ScanMode {
  /** Write SST files. */
  EXPORT(""),

  /** Compute the counts and checksums of the files, without building them. */
  CHECKSUM("rutile:checksum"),

  /**
   * Report only the first entry of each region that could conflict with restored data: a lock, a
   * raw entry, or a write record after {@code start_version} that is not a rollback.
   */
  PROBE("rutile:probe");

  private final String uniqueId;

  ScanMode(String uniqueId) {
    this.uniqueId = uniqueId;
  }

  /** Returns a request in this mode, with the noop storage. */
  public BackupRequest.Builder newRequest() {
    return BackupRequest.newBuilder()
        .setUniqueId(uniqueId)
        .setStorageBackend(StorageBackend.newBuilder().setNoop(Noop.getDefaultInstance()));
  }

  public static ScanMode of(BackupRequest request) {
    return Arrays.stream(values())
        .filter(mode ->
            request.getStorageBackend().hasNoop() && mode.uniqueId.equals(request.getUniqueId()))
        .findFirst()
        .orElse(EXPORT);
  }
}
