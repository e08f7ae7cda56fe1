package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.backup.storage.ObjectStorage;
import io.rutile.backup.storage.Sha256;
import io.rutile.backup.storage.StorageException;
import io.rutile.proto.backup.CipherInfo;
import io.rutile.proto.backup.File;
import io.rutile.proto.backup.StorageBackend;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;

/** Checks that the files of a backup are present and intact. Needs no cluster. */
public final class BackupVerifier {
  private static final int BUFFER_BYTES = 256 << 10;
  private static final int CONCURRENCY = 4;

  private final CoordinatorContext context;

  public BackupVerifier(CoordinatorContext context) {
    this.context = context;
  }

  /** Checks the size and SHA-256 of every file, and returns the number of files. */
  public int verify(StorageBackend backend, CipherInfo cipher) {
    Backup backup = Backup.read(context.storages(), backend, cipher);
    if (backup.isRaw() || backup.meta().getIsTxnKv()) {
      List<FileGroup> unused = backup.groups(); // Checks the key ranges.
    }
    verify(backup, true);
    return backup.meta().getFilesCount();
  }

  /** Checks the size of every file and, if {@code checkContents} is set, its SHA-256. */
  void verify(Backup backup, boolean checkContents) {
    try (ObjectStorage storage = context.storages().open(backup.backend())) {
      context.forEach(
          "check files",
          backup.meta().getFilesList(),
          CONCURRENCY,
          file ->
              findDefect(storage, file, checkContents)
                  .ifPresent(defect -> {
                    throw new BackupException(
                        BackupException.Kind.CORRUPT,
                        "file " + file.getName() + " of " + backup + " " + defect);
                  }));
    }
  }

  /** Returns the file's defect as a phrase to follow its name in a message; empty if intact. */
  static Optional<String> findDefect(ObjectStorage storage, File file, boolean checkContents) {
    try {
      long size = storage.size(file.getName());
      if (file.getSize() != 0 && size != file.getSize()) {
        return Optional.of("is corrupt: it has " + size + " bytes, expected " + file.getSize());
      }
    } catch (StorageException e) {
      if (e.isNotFound()) {
        return Optional.of("is missing");
      }
      throw e;
    }
    boolean intact =
        !checkContents
            || file.getSha256().isEmpty()
            || file.getSha256().equals(sha256(storage, file));
    return intact ? Optional.empty() : Optional.of("is corrupt: SHA-256 mismatch");
  }

  private static ByteString sha256(ObjectStorage storage, File file) {
    MessageDigest digest = Sha256.digest();
    try (InputStream in = storage.read(file.getName(), 0)) {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        digest.update(buffer, 0, read);
      }
    } catch (IOException e) {
      throw StorageException.readFailed(file.getName(), e);
    }
    return ByteString.copyFrom(digest.digest());
  }
}
