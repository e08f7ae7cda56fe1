package io.rutile.backup.coordinator;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.coordinator.BackupException.Kind;
import io.rutile.backup.log.KeyspaceFile;
import io.rutile.backup.storage.FileCipher;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Sha256;
import io.rutile.backup.storage.StorageException;
import io.rutile.backup.storage.StorageUrl;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Randoms;
import io.rutile.base.gap.GapRecord;
import io.rutile.base.gap.LogGap;
import io.rutile.base.text.Texts;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.MetaFile;
import io.rutile.proto.backup.StorageBackend;
import io.rutile.proto.keyspacepb.KeyspaceMeta;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata objects of a backup, in BR's format. {@code backup.lock} is written at the start and
 * {@code backupmeta} at the end. In between, a checkpoint lists the completed ranges. The
 * checkpoint is written before the lock, so an interrupted backup can always resume. A backup of
 * API V2 also has a {@link KeyspaceFile}, which BR ignores.
 */
final class BackupStorage {
  private static final Logger LOG = LoggerFactory.getLogger(BackupStorage.class);
  private static final String LOCK = "backup.lock";
  private static final String META = "backupmeta";
  private static final String CHECKPOINT = "checkpoints/backup";
  private static final String KEYSPACES = "rutile/keyspaces";
  private static final String GAPS = "rutile/unlogged-writes";

  private final ObjectStorage storage;
  private final String location;
  private final CipherInfo cipher;

  BackupStorage(ObjectStorage storage, StorageBackend backend, CipherInfo cipher) {
    this.storage = storage;
    this.location = StorageUrl.describe(backend);
    this.cipher = cipher;
  }

  /** Returns the checkpoint of an interrupted backup; empty if the storage is unused. */
  Optional<BackupMeta> checkpoint() {
    if (storage.exists(META)) {
      throw new BackupException(location + " already contains a backup; use a new location");
    }
    if (storage.exists(CHECKPOINT)) {
      return Optional.of(parse(CHECKPOINT));
    }
    if (storage.exists(LOCK)) {
      throw new BackupException(location + " is locked by another backup; use a new location");
    }
    return Optional.empty();
  }

  /** Claims the location, unless the interrupted backup that is being resumed has done so. */
  void begin(BackupMeta header) {
    if (!storage.exists(CHECKPOINT)) {
      storage.write(CHECKPOINT, encrypt(header.toByteArray()));
    }
    if (!storage.exists(LOCK)) {
      storage.write(LOCK, "a backup by rutile".getBytes(StandardCharsets.UTF_8));
    }
  }

  /**
   * Updates the checkpoint. This fails in a bucket with a retention policy, which forbids
   * overwrites. Failures are ignored, because they only make a resumed backup repeat some ranges.
   */
  void saveCheckpoint(BackupMeta checkpoint) {
    try {
      storage.write(CHECKPOINT, encrypt(checkpoint.toByteArray()));
    } catch (StorageException e) {
      LOG.debug("failed to update the backup checkpoint at {}: {}", location, e.description());
    }
  }

  /**
   * Writes the keyspace file unless it exists. An earlier run may have written it before failing,
   * and some buckets forbid overwrites.
   */
  void saveKeyspaces(List<KeyspaceMeta> keyspaces) {
    if (!storage.exists(KEYSPACES)) {
      storage.write(KEYSPACES, encrypt(KeyspaceFile.encode(keyspaces)));
    }
  }

  /** Returns an empty list for API V1, and for backups by BR or by releases up to 0.5.0. */
  List<KeyspaceMeta> readKeyspaces() {
    return storage.exists(KEYSPACES)
        ? KeyspaceFile.decode(readPlain(KEYSPACES)).orElseThrow(() -> unreadable(KEYSPACES))
        : List.of();
  }

  /**
   * Records the changes that may have erased or added rows before their export, if there are any.
   */
  void saveGaps(List<LogGap> gaps) {
    if (!gaps.isEmpty() && !storage.exists(GAPS)) {
      List<GapRecord> records = gaps.stream().map(gap -> new GapRecord(0, gap, true)).toList();
      storage.write(GAPS, encrypt(GapRecord.encode(records)));
    }
  }

  List<LogGap> readGaps() {
    return storage.exists(GAPS)
        ? GapRecord.decode(readPlain(GAPS), GAPS + " at " + location).stream()
            .map(GapRecord::gap)
            .toList()
        : List.of();
  }

  void saveMeta(BackupMeta meta) {
    storage.write(META, encrypt(meta.toByteArray()));
  }

  /** Reads a complete backup's metadata, and flattens BR's file index into the file list. */
  BackupMeta readMeta() {
    if (!storage.exists(META)) {
      throw new BackupException(
          storage.exists(LOCK)
              ? "the backup at " + location + " is incomplete; run the backup again to resume it"
              : "no backup found at " + location);
    }
    BackupMeta meta = parse(META);
    if (meta.getEndVersion() == 0 && !meta.getIsRawKv()) {
      throw meta.getStartVersion() == 0
          ? unreadable(META)
          : new BackupException(location + " contains a log backup, not a snapshot backup");
    }
    BackupMeta.Builder flat = meta.toBuilder().clearFileIndex();
    addFiles(meta.getFileIndex(), flat);
    return flat.build();
  }

  private void addFiles(MetaFile index, BackupMeta.Builder meta) {
    meta.addAllFiles(index.getDataFilesList());
    for (File child : index.getMetaFilesList()) {
      byte[] plain = decrypt(storage.read(child.getName()), child.getCipherIv().toByteArray());
      if (!child.getSha256().isEmpty()
          && !Arrays.equals(Sha256.of(plain), child.getSha256().toByteArray())) {
        throw unreadable(child.getName());
      }
      try {
        addFiles(MetaFile.parseFrom(plain), meta);
      } catch (InvalidProtocolBufferException e) {
        throw unreadable(child.getName());
      }
    }
  }

  private boolean isEncrypted() {
    return FileCipher.keyBytes(cipher.getCipherType()) > 0;
  }

  private byte[] encrypt(byte[] plain) {
    byte[] iv = new byte[FileCipher.IV_BYTES];
    Randoms.secure().nextBytes(iv);
    return FileCipher.of(cipher, iv).map(aes -> Bytes.concat(iv, aes.update(plain))).orElse(plain);
  }

  private byte[] decrypt(byte[] stored, byte[] iv) {
    return FileCipher.of(cipher, iv).map(aes -> aes.update(stored)).orElse(stored);
  }

  private byte[] readPlain(String name) {
    byte[] stored = storage.read(name);
    int ivBytes = isEncrypted() ? FileCipher.IV_BYTES : 0;
    if (stored.length <= ivBytes) {
      throw unreadable(name);
    }
    return decrypt(
        Arrays.copyOfRange(stored, ivBytes, stored.length), Arrays.copyOf(stored, ivBytes));
  }

  private BackupMeta parse(String name) {
    try {
      return BackupMeta.parseFrom(readPlain(name));
    } catch (InvalidProtocolBufferException e) {
      throw unreadable(name);
    }
  }

  private BackupException unreadable(String name) {
    return new BackupException(
        Kind.CORRUPT,
        Texts.format(
            "failed to parse %s at %s: it is corrupt, or %s",
            name,
            location,
            isEncrypted() ? "not encrypted with this key" : "encrypted and needs its key"));
  }
}
