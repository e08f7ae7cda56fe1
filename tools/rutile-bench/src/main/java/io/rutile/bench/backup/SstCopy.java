package io.rutile.bench.backup;

import io.rutile.base.clock.Clock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.rocksdb.CompressionType;
import org.rocksdb.EnvOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.SstFileWriter;

/**
 * The limit of backups and restores: the same files once more, entry by entry through RocksDB's own
 * reader and writer, one after the other in one thread. Prints a {@code RESULT SstCopy} line for
 * each round.
 *
 * <p>{@code java -cp 'rutile-cli/target/rutile/lib/*' io.rutile.bench.backup.SstCopy BACKUP_FOLDER
 * [ROUNDS]}
 */
public final class SstCopy {
  private static final int KEY_BYTES_MAX = 64 << 10;
  private static final int VALUE_BYTES_MAX = 8 << 20;
  private static final double MEGABYTE = 1 << 20;

  private final ByteBuffer key = ByteBuffer.allocateDirect(KEY_BYTES_MAX);
  private final ByteBuffer value = ByteBuffer.allocateDirect(VALUE_BYTES_MAX);
  private long entries;
  private long plainBytes;

  private SstCopy() {}

  public static void main(String[] arguments) throws IOException, RocksDBException {
    List<Path> files;
    try (Stream<Path> all = Files.walk(Path.of(arguments[0]))) {
      files = all.filter(file -> file.toString().endsWith(".sst")).toList();
    }
    int rounds = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 3;
    Path copy = Files.createTempFile(Path.of(arguments[0]), "copy", ".tmp");
    try {
      for (int i = 0; i < rounds; i++) {
        new SstCopy().run(files, copy);
      }
    } finally {
      Files.deleteIfExists(copy);
    }
  }

  private void run(List<Path> files, Path copy) throws IOException, RocksDBException {
    long began = Clock.system().monotonicNanos();
    long fileBytes = 0;
    for (Path file : files) {
      copy(file, copy);
      fileBytes += Files.size(copy);
    }
    double seconds =
        (Clock.system().monotonicNanos() - began) / (double) TimeUnit.SECONDS.toNanos(1);
    System.out.printf(
        Locale.ROOT,
        "RESULT SstCopy files=%d entries=%d plain_mb=%.0f file_mb=%.0f seconds=%.2f"
            + " plain_mb_per_s=%.0f%n",
        files.size(),
        entries,
        plainBytes / MEGABYTE,
        fileBytes / MEGABYTE,
        seconds,
        plainBytes / MEGABYTE / seconds);
  }

  private void copy(Path from, Path to) throws RocksDBException {
    try (Options options = new Options().setCompressionType(CompressionType.ZSTD_COMPRESSION);
        ReadOptions once = new ReadOptions().setFillCache(false);
        EnvOptions environment = new EnvOptions();
        SstFileReader reader = new SstFileReader(options);
        SstFileWriter writer = new SstFileWriter(environment, options)) {
      reader.open(from.toString());
      writer.open(to.toString());
      try (SstFileReaderIterator entry = reader.newIterator(once)) {
        for (entry.seekToFirst(); entry.isValid(); entry.next()) {
          key.clear();
          value.clear();
          plainBytes += entry.key(key) + entry.value(value);
          writer.put(key, value);
          entries++;
        }
        entry.status();
      }
      writer.finish();
    }
  }
}
