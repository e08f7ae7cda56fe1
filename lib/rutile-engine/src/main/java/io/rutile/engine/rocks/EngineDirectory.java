package io.rutile.engine.rocks;

import io.rutile.base.file.Directories;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.crypt.EncryptedFiles;
import io.rutile.engine.crypt.FileKeys;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Inspects an engine's directory without opening the engine. */
public final class EngineDirectory {
  /** The file that names the MANIFEST. RocksDB treats a directory without it as empty. */
  public static final String CURRENT = "CURRENT";

  /** The file in which {@link WalMark} records how much of the WAL has been synced. */
  public static final String WAL_MARK = "SYNCED-WAL";

  private static final Pattern DATA = Pattern.compile("\\d+\\.(sst|blob|log)");
  private static final Pattern METADATA =
      Pattern.compile("CURRENT|IDENTITY|(MANIFEST|OPTIONS)-\\d+|.+\\.dbtmp");

  private EngineDirectory() {}

  public static boolean exists(Path directory) {
    return Directories.mayExist(directory.resolve(CURRENT));
  }

  /** The WAL files, newest first. */
  static List<Path> walFiles(Path directory) throws IOException {
    List<Path> files = new ArrayList<>();
    try (DirectoryStream<Path> found = Files.newDirectoryStream(directory, "[0-9]*.log")) {
      found.forEach(files::add);
    }
    files.removeIf(file -> !DATA.matcher(file.getFileName().toString()).matches());
    files.sort(
        Comparator.comparingInt((Path file) -> file.toString().length())
            .thenComparing(file -> file));
    return files.reversed();
  }

  /** Whether a file of that name is encrypted in an encrypted store. RocksDB's info log is not. */
  public static boolean isEncryptable(String name) {
    return DATA.matcher(name).matches() || METADATA.matcher(name).matches();
  }

  /**
   * Checks that these keys decrypt the engine's files. Counter mode has no checksum, so the wrong
   * key would turn every file into garbage without an error.
   *
   * @param directory the directory of an engine whose {@link #CURRENT} file is encrypted
   */
  public static void verifyKeys(Path directory, FileKeys keys) throws IOException {
    String expected = "MANIFEST-";
    Path current = directory.resolve(CURRENT);
    try (InputStream in = new EncryptedFiles(keys).read(current)) {
      if (!new String(in.readNBytes(expected.length()), StandardCharsets.US_ASCII)
          .equals(expected)) {
        throw new EngineException(
            EngineException.Kind.CORRUPTION,
            "failed to decrypt "
                + current
                + ": it is corrupt, or the key file belongs to another store");
      }
    }
  }

  /** Throws if the directory holds data files, which a new database would delete as obsolete. */
  public static void requireNoData(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      Optional<Path> data =
          files.filter(file -> DATA.matcher(file.getFileName().toString()).matches()).findAny();
      if (data.isPresent()) {
        throw new EngineException(
            EngineException.Kind.CORRUPTION,
            directory.resolve(CURRENT)
                + " is missing, but the directory holds data such as "
                + data.orElseThrow().getFileName()
                + ": restore the file, or empty the directory");
      }
    }
  }
}
