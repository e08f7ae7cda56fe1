package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Sha256;
import io.rutile.backup.storage.StorageException;
import io.rutile.backup.storage.StorageOpener;
import io.rutile.base.bytes.Bytes;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.MetaFile;
import io.rutile.proto.backup.RawRange;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A marker object, stored next to a full backup, that records an unfinished restore into a given
 * cluster. Its only effect is that a second attempt accepts a target that is not empty. What is
 * already restored is determined from the target's checksums.
 */
final class RestoreMarker {
  private static final Logger LOG = LoggerFactory.getLogger(RestoreMarker.class);

  private final StorageOpener storages;
  private final Backup backup;
  private final String name;

  RestoreMarker(StorageOpener storages, Backup backup, long targetClusterId) {
    this.storages = storages;
    this.backup = backup;
    this.name = "checkpoints/restore-" + Long.toUnsignedString(targetClusterId);
  }

  /**
   * Returns the restore point of the interrupted restore, if there is one. The first releases
   * recorded neither the restore point nor the backup's identity; for their markers this returns
   * {@link Long#MAX_VALUE}.
   */
  OptionalLong read() {
    MetaFile marker;
    try (ObjectStorage storage = storages.open(backup.backend())) {
      marker = MetaFile.parseFrom(storage.exists(name) ? storage.read(name) : Bytes.EMPTY);
    } catch (InvalidProtocolBufferException e) {
      return OptionalLong.empty();
    }
    if (marker.getMetaFilesCount() == 0) {
      boolean started = marker.getRawRangesCount() > 0 || marker.getBackupRangesCount() > 0;
      return started ? OptionalLong.of(Long.MAX_VALUE) : OptionalLong.empty();
    }
    File attempt = marker.getMetaFiles(0);
    return attempt.getSha256().equals(fingerprint())
        ? OptionalLong.of(attempt.getEndVersion())
        : OptionalLong.empty();
  }

  private ByteString fingerprint() {
    MessageDigest digest = Sha256.digest();
    backup.meta().getFilesList().forEach(file -> digest.update(file.getNameBytes().toByteArray()));
    digest.update(ByteBuffer.allocate(Long.BYTES).putLong(backup.backupTs()).array());
    return ByteString.copyFrom(digest.digest());
  }

  void set(long restoreTs) {
    write(
        MetaFile.newBuilder()
            .addRawRanges(RawRange.getDefaultInstance())
            .addMetaFiles(File.newBuilder().setSha256(fingerprint()).setEndVersion(restoreTs))
            .build());
  }

  /** Overwrites the marker instead of deleting it, so that no delete permission is needed. */
  void clear() {
    write(MetaFile.getDefaultInstance());
  }

  /**
   * Writes the marker, ignoring failures so that a backup in read-only storage can be restored.
   * Such a restore cannot be resumed.
   */
  private void write(MetaFile marker) {
    try (ObjectStorage storage = storages.open(backup.backend())) {
      storage.write(name, marker.toByteArray());
    } catch (StorageException e) {
      LOG.debug("failed to write the restore checkpoint of {}: {}", backup, e.description());
    }
  }
}
