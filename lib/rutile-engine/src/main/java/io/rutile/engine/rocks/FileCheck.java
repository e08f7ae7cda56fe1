package io.rutile.engine.rocks;

import io.rutile.base.text.Causes;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.rocks.ffi.EncryptedEnvironment;
import io.rutile.engine.rocks.ffi.RocksLibrary;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** Reads the data files of an engine one by one, also where the engine does not open. */
public final class FileCheck {
  private FileCheck() {}

  /**
   * Files whose blocks do not have their checksums, each with what is wrong.
   *
   * @param directory of an engine that is not open
   * @param keys with which its files are encrypted; null for plain ones
   */
  public static Map<Path, String> damaged(Path directory, @Nullable FileKeys keys) {
    RocksLibrary.load();
    EncryptedEnvironment environment = keys == null ? null : EncryptedEnvironment.of(keys);
    Map<Path, String> damaged = new TreeMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*.sst")) {
      for (Path file : files) {
        try (Options options = EncryptedEnvironment.options(environment);
            SstFileReader reader = new SstFileReader(options)) {
          reader.open(file.toString());
          reader.verifyChecksum();
        } catch (RocksDBException e) {
          damaged.put(file, String.valueOf(e.getMessage()));
        }
      }
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO, directory + ": " + Causes.describe(e, directory), e);
    }
    return damaged;
  }
}
