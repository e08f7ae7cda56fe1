package io.rutile.backup.coordinator;

import io.rutile.backup.storage.StorageUrl;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.CompressionType;
import io.rutile.proto.backup.StorageBackend;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The parameters of a backup.
 *
 * @param raw whether to back up RawKV data instead of transactional data
 * @param backupTs the backup ts; if empty, the current time, or the timestamp of the interrupted
 *     backup that is being resumed
 * @param base the previous backup, if this one is incremental; must be encrypted with the same key
 */
public record BackupSpec(
    StorageBackend storage,
    KeyRange span,
    boolean raw,
    OptionalLong backupTs,
    Optional<StorageBackend> base,
    FileOptions files) {

  /**
   * How the stores write the files.
   *
   * @param bytesPerSecond the rate limit for each store; 0 for no limit
   */
  public record FileOptions(CompressionType compression, CipherInfo cipher, long bytesPerSecond) {
    public FileOptions {
      if (bytesPerSecond < 0) {
        throw new BackupException("--ratelimit must not be negative");
      }
    }

    /** Omits the encryption key. */
    @Override
    public String toString() {
      return compression + ", " + cipher.getCipherType();
    }
  }

  public BackupSpec {
    if (span.isEmpty()) {
      throw new BackupException("--start must be less than --end");
    }
    if (raw && (base.isPresent() || backupTs.isPresent())) {
      throw new BackupException(
          "raw data has no history: --raw cannot be used with --since or --at");
    }
    if (backupTs.isPresent() && backupTs.getAsLong() <= 0) {
      throw new BackupException("--at must be a positive timestamp");
    }
  }

  /** Returns a copy with {@code prefix} prepended to the key range. */
  public BackupSpec withPrefix(byte[] prefix) {
    byte[] end =
        span.end().length == 0 ? Bytes.prefixEnd(prefix) : Bytes.concat(prefix, span.end());
    return new BackupSpec(
        storage, new KeyRange(Bytes.concat(prefix, span.start()), end), raw, backupTs, base, files);
  }

  /** Omits the credentials. */
  @Override
  public String toString() {
    return "backup of " + span + " to " + StorageUrl.describe(storage);
  }
}
