package io.rutile.engine.rocks;

import io.rutile.base.text.Causes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.crypt.EncryptedFiles;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.rocks.ffi.EncryptedEnvironment;
import io.rutile.engine.rocks.ffi.NativeObjects;
import io.rutile.engine.rocks.ffi.RocksErrors;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Verifies an engine's data files one by one, even if the engine cannot be opened. */
public final class FileCheck {
  /** RocksDB's minimum; listing the files needs none of them open. */
  private static final int MAX_OPEN_FILES = 20;

  private FileCheck() {}

  /**
   * Returns the files that the MANIFEST lists but that are missing or, for SST files, fail their
   * checksums, each with the reason. If the MANIFEST is unreadable, that is reported and all SST
   * files in the directory are checked.
   *
   * @param directory the directory of an engine that is not open
   * @param keys the encryption keys; null for unencrypted files
   */
  public static Map<Path, String> corruptFiles(Path directory, @Nullable FileKeys keys) {
    RocksLibrary.load();
    EncryptedEnvironment environment = keys == null ? null : EncryptedEnvironment.of(keys);
    Map<Path, String> corruptFiles = new TreeMap<>();
    List<Path> files = sstFilesIn(directory);
    try (Options options = EncryptedEnvironment.options(environment)) {
      try {
        RecoveryLogs.requireReadable(
            directory, keys == null ? DataFiles.PLAIN : new EncryptedFiles(keys));
        files = listedFiles(directory, environment);
      } catch (RocksDBException | IOException | EngineException e) {
        corruptFiles.put(
            directory.resolve(EngineDirectory.CURRENT), String.valueOf(e.getMessage()));
      }
      for (Path file : files) {
        String reason = isSst(file) || Files.notExists(file) ? verify(file, options) : null;
        if (reason != null) {
          corruptFiles.put(file, reason);
        }
      }
    }
    return corruptFiles;
  }

  /**
   * Describes the corruption in an SST file; null if it is intact.
   *
   * @throws EngineException if the failure is unrelated to the file's contents, such as a lack of
   *     file descriptors
   */
  static @Nullable String verify(Path file, Options options) {
    try (SstFileReader reader = new SstFileReader(options)) {
      reader.open(file.toString());
      reader.verifyChecksum();
      return null;
    } catch (RocksDBException e) {
      if (Files.notExists(file)) {
        return file + " is missing";
      }
      if (RocksErrors.kindOf(e) == EngineException.Kind.IO) {
        throw RocksErrors.translate(file + ": failed to verify", e);
      }
      String message = String.valueOf(e.getMessage());
      return message.contains(file.toString()) ? message : file + ": " + message;
    }
  }

  private static List<Path> listedFiles(Path directory, @Nullable EncryptedEnvironment environment)
      throws RocksDBException {
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    // A read-only open crashes if the MANIFEST tracks WAL files and the options do not.
    try (DBOptions options = RocksOptions.baseDbOptions();
        ColumnFamilyOptions cfOptions = new ColumnFamilyOptions()) {
      if (environment != null) {
        environment.applyTo(options);
      }
      options
          .setParanoidChecks(false)
          .setMaxOpenFiles(MAX_OPEN_FILES)
          .setSkipStatsUpdateOnDbOpen(true);
      List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
      for (Cf cf : Cf.values()) {
        descriptors.add(
            new ColumnFamilyDescriptor(cf.wireName().getBytes(StandardCharsets.UTF_8), cfOptions));
      }
      try (RocksDB database =
          RocksDB.openReadOnly(options, directory.toString(), descriptors, handles)) {
        try {
          return database.getLiveFiles(false).files.stream()
              .map(name -> Path.of(directory.toString(), name))
              .filter(file -> isSst(file) || file.toString().endsWith(".blob"))
              .toList();
        } finally {
          NativeObjects.closeAll(handles);
        }
      }
    }
  }

  private static boolean isSst(Path file) {
    return file.toString().endsWith(".sst");
  }

  private static List<Path> sstFilesIn(Path directory) {
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.sst")) {
      files.forEach(found::add);
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO, directory + ": " + Causes.describe(e, directory), e);
    }
    return found;
  }
}
