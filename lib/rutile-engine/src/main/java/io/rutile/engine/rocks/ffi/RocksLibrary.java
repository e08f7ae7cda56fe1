package io.rutile.engine.rocks.ffi;

import io.rutile.base.file.Directories;
import io.rutile.base.file.TempDirectory;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Loads RocksDB's native library.
 *
 * <p>RocksDB unpacks 19 MB into a temporary file that it deletes only on a clean exit, so a server
 * in a crash loop would fill the disk. Here the file is deleted as soon as it is loaded, unless
 * {@code ROCKSDB_SHAREDLIB_DIR} names a directory, where a single copy is kept.
 */
public final class RocksLibrary {
  /**
   * The release whose block format, object layouts and vtables this code was checked against.
   * Change it only by the checklist in {@code docs/internals/unsafe-code.md}.
   */
  public static final String AUDITED_VERSION = "11.14.0";

  private static final String DIRECTORY_VARIABLE = "ROCKSDB_SHAREDLIB_DIR";

  private static boolean loaded;

  private RocksLibrary() {}

  /**
   * Loads the library unless that is done already. Must precede any other use of RocksDB.
   *
   * @throws io.rutile.base.error.RutileException if it cannot be unpacked or loaded
   */
  public static synchronized void load() {
    if (loaded) {
      return;
    }
    String configuredDirectory = System.getenv(DIRECTORY_VARIABLE);
    if (configuredDirectory != null) {
      loadFrom(configuredDirectory, DIRECTORY_VARIABLE);
    } else if (!loadInstalled()) {
      Path directory = TempDirectory.createExecutable("rutile-rocksdb");
      try {
        loadFrom(directory.toString(), "TMPDIR");
      } finally {
        Directories.delete(directory);
      }
    }
    RocksDB.loadLibrary();
    ExitHandler.install();
    loaded = true;
  }

  /** Tries to load a copy on {@code java.library.path}, which needs no temporary directory. */
  @SuppressWarnings("restricted")
  private static boolean loadInstalled() {
    try {
      System.loadLibrary(Environment.getJniLibraryName("rocksdb"));
      return true;
    } catch (UnsatisfiedLinkError e) {
      return false;
    }
  }

  private static void loadFrom(String directory, String variable) {
    try {
      NativeLibraryLoader.getInstance().loadLibrary(directory);
    } catch (IOException | RuntimeException | UnsatisfiedLinkError e) {
      throw new EngineException(
          EngineException.Kind.IO,
          "failed to load RocksDB's native library from "
              + directory
              + " ("
              + e.getMessage()
              + "): set "
              + variable
              + " to a writable directory that has free space and is not mounted noexec",
          e);
    }
  }

  /** The version of the loaded library, such as {@code 11.14.0}. */
  public static String version() {
    return RocksDB.rocksdbVersion().toString();
  }
}
