package io.rutile.server.node;

import io.rutile.backup.kms.CloudKms;
import io.rutile.base.clock.Clock;
import io.rutile.engine.crypt.Conversion;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.TornWrites;
import io.rutile.engine.raftlog.DirectoryLock;
import io.rutile.engine.raftlog.SegmentRaftLog;
import io.rutile.engine.rocks.EngineDirectory;
import io.rutile.engine.rocks.ffi.Platform;
import io.rutile.importer.StoredFiles;
import io.rutile.server.config.TikvConfig;
import io.rutile.store.snapshot.SnapshotFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts or decrypts a store's files to match its settings, before they are opened. No file is
 * converted until all files have been read and all the keys that they need have been found.
 */
public final class FileEncryption {
  private FileEncryption() {}

  /** A directory of the store, and which of its files encryption applies to. */
  private record FileSet(Path directory, Predicate<String> names) {}

  /**
   * Converts the files if needed and returns the data keys; null if the files are plaintext.
   *
   * @throws io.rutile.engine.api.EngineException if a file or its key cannot be read, or another
   *     process has locked the store
   * @throws io.rutile.engine.crypt.KmsException if the master key's KMS is unavailable
   */
  public static @Nullable FileKeys prepare(TikvConfig config, Clock clock) throws IOException {
    boolean encrypted = config.encryption().isEnabled();
    if (encrypted) {
      Platform.requireForEncryption();
    } else if (!FileKeys.hasKeyFile(dataDir(config)) && !isCurrentEncrypted(config)) {
      return null;
    }
    try (DirectoryLock _ = DirectoryLock.acquire(Files.createDirectories(config.raftLogDir()))) {
      Map<Long, Path> inUse = new HashMap<>();
      fileSets(config).forEach(set -> inUse.putAll(Conversion.keysInUse(set.directory, set.names)));
      FileKeys keys = config.encryption().openKeys(dataDir(config), inUse, CloudKms::new, clock);
      if (keys == null) {
        return null;
      }
      if (isCurrentEncrypted(config)) {
        EngineDirectory.verifyKeys(config.engineDir(), keys);
      }
      if (encrypted && config.encryption().previousMasterKey().isSet()) {
        // An AWS alias also decrypts what the previous key wrapped, so the data keys may still be
        // wrapped by that key.
        keys.rewrap();
      }
      // After conversion, a torn write could no longer be distinguished from corruption.
      TornWrites.repair(config.engineDir(), keys);
      fileSets(config).forEach(set -> Conversion.run(set.directory, set.names, keys, encrypted));
      return encrypted ? keys : null;
    }
  }

  /** The keys for the engine's files in their current state; null if they are plaintext. */
  public static @Nullable FileKeys engineKeys(TikvConfig config, Clock clock) {
    Map<Long, Path> inUse =
        Conversion.keysInUse(config.engineDir(), EngineDirectory::isEncryptable);
    return inUse.isEmpty()
        ? null
        : config.encryption().openKeys(dataDir(config), inUse, CloudKms::new, clock);
  }

  private static List<FileSet> fileSets(TikvConfig config) {
    return List.of(
        new FileSet(config.engineDir(), EngineDirectory::isEncryptable),
        new FileSet(config.raftLogDir(), SegmentRaftLog::isEncryptable),
        new FileSet(config.snapshotDir(), SnapshotFiles::isSnapshotFile),
        new FileSet(config.importDir(), StoredFiles::isImportFile));
  }

  private static boolean isCurrentEncrypted(TikvConfig config) {
    return !Conversion.keysInUse(config.engineDir(), EngineDirectory.CURRENT::equals).isEmpty();
  }

  private static Path dataDir(TikvConfig config) {
    return Path.of(config.storage().dataDir());
  }
}
