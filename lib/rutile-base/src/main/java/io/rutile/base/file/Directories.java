package io.rutile.base.file;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Directory operations. */
public final class Directories {
  private Directories() {}

  /**
   * Returns false only if the file is known to be absent. {@link Files#exists} also returns false
   * after an I/O error, which must not be mistaken for a lost file or a first start. The error
   * surfaces when the caller uses the file.
   */
  public static boolean mayExist(Path file) {
    return !Files.notExists(file);
  }

  /** Fsyncs the directory, which makes its entries durable. */
  public static void force(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /**
   * Deletes the files in a directory whose names match. Use this instead of {@link #delete} if an
   * operator may have linked the directory to the root of a disk, or put other files into it.
   */
  public static void deleteFiles(Path directory, Predicate<String> nameFilter) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file :
          files.filter(path -> nameFilter.test(path.getFileName().toString())).toList()) {
        Files.deleteIfExists(file);
      }
    }
  }

  /**
   * Deletes a directory recursively.
   *
   * @throws UncheckedIOException if something cannot be deleted
   */
  public static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
