package io.rutile.backup.coordinator;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.backup.storage.FileCipher;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Randoms;
import io.rutile.proto.backup.BackupMeta;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.MetaFile;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * The files beside the data of a backup, in BR's form: {@code backup.lock} from the beginning,
 * {@code backupmeta} at the end. Meanwhile what is done stands in an object of its own, which is
 * there before the lock is: so a backup that was interrupted can always go on.
 */
public final class BackupFolder {
  private static final String LOCK = "backup.lock";
  private static final String META = "backupmeta";
  private static final String PROGRESS = "checkpoints/backup";

  private final ObjectStorage storage;
  private final CipherInfo cipher;

  public BackupFolder(ObjectStorage storage, CipherInfo cipher) {
    this.storage = storage;
    this.cipher = cipher;
  }

  /** What an earlier try has done; empty when there was none. */
  public Optional<BackupMeta> earlier() {
    if (storage.exists(META)) {
      throw new ToolException("there is a backup already; give each one a place of its own");
    }
    if (storage.exists(PROGRESS)) {
      return Optional.of(parse(storage.read(PROGRESS), PROGRESS));
    }
    if (storage.exists(LOCK)) {
      throw new ToolException(
          "somebody else has begun a backup there; give this one a place of its own");
    }
    return Optional.empty();
  }

  /** Keeps others from the place. */
  public void lock() {
    storage.write(LOCK, "a backup by rutile".getBytes(StandardCharsets.UTF_8));
  }

  public void keep(BackupMeta done) {
    storage.write(PROGRESS, sealed(done.toByteArray()));
  }

  public void finish(BackupMeta meta) {
    storage.write(META, sealed(meta.toByteArray()));
  }

  public BackupMeta read() {
    if (!storage.exists(META)) {
      throw new ToolException(
          storage.exists(LOCK)
              ? "the backup there is not complete: run the same backup again"
              : "there is no backup");
    }
    return parse(storage.read(META), META);
  }

  private byte[] sealed(byte[] plain) {
    byte[] iv = new byte[FileCipher.IV_BYTES];
    Randoms.secure().nextBytes(iv);
    return FileCipher.of(cipher, iv).map(aes -> Bytes.concat(iv, aes.update(plain))).orElse(plain);
  }

  private BackupMeta parse(byte[] stored, String name) {
    byte[] iv = Arrays.copyOf(stored, FileCipher.IV_BYTES);
    byte[] plain =
        FileCipher.of(cipher, iv)
            .map(aes -> aes.update(stored, iv.length, stored.length - iv.length))
            .orElse(stored);
    try {
      return BackupMeta.parseFrom(plain);
    } catch (InvalidProtocolBufferException e) {
      throw new ToolException(name + " cannot be read: it is damaged, or has another key");
    }
  }

  /** All data files, also of backups whose description is in several objects. */
  public List<File> files(BackupMeta meta) {
    List<File> files = new ArrayList<>(meta.getFilesList());
    collect(meta.getFileIndex(), files);
    return files;
  }

  private void collect(MetaFile index, List<File> files) {
    files.addAll(index.getDataFilesList());
    for (File part : index.getMetaFilesList()) {
      byte[] stored = storage.read(part.getName());
      byte[] plain =
          FileCipher.of(cipher, part.getCipherIv().toByteArray())
              .map(aes -> aes.update(stored))
              .orElse(stored);
      try {
        collect(MetaFile.parseFrom(plain), files);
      } catch (InvalidProtocolBufferException e) {
        throw new ToolException(part.getName() + " cannot be read");
      }
    }
  }
}
