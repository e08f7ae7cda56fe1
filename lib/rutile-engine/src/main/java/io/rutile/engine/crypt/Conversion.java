package io.rutile.engine.crypt;

import io.rutile.base.file.AtomicFile;
import io.rutile.base.text.Causes;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Encrypts or decrypts the files of a directory before anything opens them. Each file is replaced
 * atomically, and its header shows whether it is encrypted, so the next startup resumes a
 * conversion that a crash interrupted.
 *
 * <p>The directory and any file in it may be a symbolic link. It may also be the root of a disk, so
 * only files with known names are touched, and subdirectories are not entered.
 */
public final class Conversion {
  private static final Logger LOG = LoggerFactory.getLogger(Conversion.class);

  /** The suffix of temporary files that earlier releases may have left. */
  private static final String LEGACY_TEMP_SUFFIX = ".converting";

  private Conversion() {}

  /**
   * Maps the ID of each data key that the selected files use to one such file. Modifies no files.
   *
   * @throws EngineException if a file cannot be read, for example because it is a dangling link
   */
  public static Map<Long, Path> keysInUse(Path directory, Predicate<String> nameFilter) {
    Map<Long, Path> inUse = new HashMap<>();
    try {
      for (Path file : list(directory, nameFilter)) {
        byte[] header = EncryptionHeader.read(file);
        if (EncryptionHeader.isValid(header)) {
          inUse.putIfAbsent(EncryptionHeader.keyId(header), file);
        }
      }
    } catch (IOException e) {
      throw new EngineException(
          EngineException.Kind.IO,
          "failed to check which files in " + directory + " are encrypted: " + Causes.describe(e),
          e);
    }
    return inUse;
  }

  /** Encrypts or decrypts the selected files that are not yet in the target form. */
  public static void run(
      Path directory, Predicate<String> nameFilter, FileKeys keys, boolean encrypted) {
    DataFiles encryptedFiles = new EncryptedFiles(keys);
    int converted = 0;
    try {
      for (Path file : list(directory, nameFilter)) {
        AtomicFile.deleteTempFile(file);
        Files.deleteIfExists(file.resolveSibling(file.getFileName() + LEGACY_TEMP_SUFFIX));
        byte[] header = EncryptionHeader.read(file);
        if (header.length > 0 && EncryptionHeader.isValid(header) != encrypted) {
          convert(
              file,
              encrypted ? DataFiles.PLAIN : encryptedFiles,
              encrypted ? encryptedFiles : DataFiles.PLAIN);
          converted++;
        }
      }
    } catch (IOException e) {
      String operation = encrypted ? "encrypt" : "decrypt";
      throw new EngineException(
          EngineException.Kind.IO,
          "failed to " + operation + " the files in " + directory + ": " + Causes.describe(e),
          e);
    }
    if (converted > 0) {
      LOG.atInfo()
          .addKeyValue("path", directory)
          .addKeyValue("files", converted)
          .log(encrypted ? "encrypted existing files" : "decrypted existing files");
    }
  }

  /** The selected files, including dangling links; none if the directory does not exist. */
  static List<Path> list(Path directory, Predicate<String> nameFilter) throws IOException {
    if (Files.notExists(directory, LinkOption.NOFOLLOW_LINKS)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(
              file -> nameFilter.test(file.getFileName().toString()) && !Files.isDirectory(file))
          .sorted()
          .toList();
    }
  }

  private static void convert(Path file, DataFiles from, DataFiles to) throws IOException {
    AtomicFile.replace(
        file,
        tempFile -> {
          try (InputStream in = from.read(file);
              OutputStream out = to.write(tempFile)) {
            in.transferTo(out);
          }
        });
  }
}
