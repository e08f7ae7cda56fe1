package io.rutile.engine.rocks;

import io.rutile.base.file.Directories;
import io.rutile.base.text.Causes;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.crypt.FileKeys;
import io.rutile.engine.crypt.TornWrites;
import io.rutile.engine.rocks.ffi.NativeObjects;
import io.rutile.engine.rocks.ffi.RocksErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WALRecoveryMode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the database in an engine directory. It rejects another program's directory, and column
 * families other than those of {@link Cf}, whose IDs write batches rely on.
 *
 * <p>RocksDB normally flushes what it recovers from the WAL. If the disk has no room for that, the
 * database must still open, since only an open one can delete data.
 */
final class RocksOpener {
  private static final Logger LOG = LoggerFactory.getLogger(RocksOpener.class);

  /** Marks the directory as Rutile's, and records its format version. */
  private static final String FORMAT_FILE = "RUTILE";

  private static final String FORMAT = "rutile-engine 1\n";

  private RocksOpener() {}

  /** An open database and its CF handles, indexed by {@link Cf} ordinal. */
  record OpenedDatabase(RocksDB database, ColumnFamilyHandle[] cfHandles) {}

  static OpenedDatabase open(Path path, RocksOptions options, @Nullable FileKeys keys) {
    boolean exists = EngineDirectory.exists(path);
    boolean onlyPartialRecords = false;
    try {
      Files.createDirectories(path);
      if (exists) {
        requireSupportedFormat(path);
        if (keys != null) {
          TornWrites.repair(path, keys);
        }
        options.manifest().check();
        onlyPartialRecords = RecoveryLogs.prepare(path, options.files()).hasOnlyPartialRecords();
        requireExpectedCfs(path, options);
      } else {
        EngineDirectory.requireNoData(path);
        options.manifest().check();
        options.wal().reset();
        writeFormat(path);
        Directories.force(Objects.requireNonNull(path.toAbsolutePath().getParent()));
      }
    } catch (IOException e) {
      throw ioFailure(path, e);
    }
    List<ColumnFamilyDescriptor> descriptors = new ArrayList<>();
    for (Cf cf : Cf.values()) {
      descriptors.add(new ColumnFamilyDescriptor(name(cf), options.cfOptions(cf)));
    }
    OpenedDatabase opened;
    try {
      opened = openDatabase(path, options, descriptors, onlyPartialRecords);
    } catch (EngineException e) {
      if (e.kind() != EngineException.Kind.NO_SPACE) {
        throw e;
      }
      LOG.atWarn()
          .addKeyValue("path", path)
          .addKeyValue("err", e.getMessage())
          .log("disk full; opening the engine without flushing the replayed WAL");
      disableFlushOnRecovery(path, options);
      opened = openDatabase(path, options, descriptors, onlyPartialRecords);
    }
    options.manifest().advance();
    check(path, opened, options);
    return opened;
  }

  private static void disableFlushOnRecovery(Path path, RocksOptions options) {
    try {
      WalSync.syncAll(path);
    } catch (IOException e) {
      throw ioFailure(path, e);
    }
    options.database().setAvoidFlushDuringRecovery(true);
  }

  /**
   * Opens the database, retrying in a more tolerant recovery mode if necessary. A write that hits a
   * full disk leaves a partial record in the WAL. RocksDB resumes by starting a new WAL and
   * flushing each column family. After a crash between those steps, recovery mistakes the partial
   * record for lost data.
   *
   * @param onlyPartialRecords whether partial records are the only invalid records in the WAL. The
   *     retry requires this, because the mode that ignores them would also ignore a corrupt length
   */
  private static OpenedDatabase openDatabase(
      Path path,
      RocksOptions options,
      List<ColumnFamilyDescriptor> descriptors,
      boolean onlyPartialRecords) {
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    try {
      RocksDB database = RocksDB.open(options.database(), path.toString(), descriptors, handles);
      return new OpenedDatabase(database, handles.toArray(ColumnFamilyHandle[]::new));
    } catch (RocksDBException e) {
      if (!onlyPartialRecords
          || !String.valueOf(e.getMessage()).contains("beyond the point of corruption")) {
        throw openFailure(path, e);
      }
      LOG.atWarn()
          .addKeyValue("path", path)
          .log("ignoring an incomplete last WAL record, probably left by a full disk");
      options.database().setWalRecoveryMode(WALRecoveryMode.TolerateCorruptedTailRecords);
      return openDatabase(path, options, descriptors, false);
    }
  }

  private static EngineException ioFailure(Path path, IOException e) {
    return new EngineException(EngineException.Kind.IO, path + ": " + Causes.describe(e, path), e);
  }

  /**
   * Translates a failure to open. A store rebuilds itself after corruption, so a read error that
   * may be transient must not be reported as corruption.
   */
  static EngineException openFailure(Path path, RocksDBException e) {
    String context = path + ": failed to open the engine";
    String message = String.valueOf(e.getMessage());
    boolean unreadable =
        (message.contains("Input/output error") || message.contains("IO error"))
            && !message.contains("No such file or directory");
    return unreadable && RocksErrors.kindOf(e) == EngineException.Kind.CORRUPTION
        ? new EngineException(EngineException.Kind.IO, context + ": " + message, e)
        : RocksErrors.translate(context, e);
  }

  /**
   * Writes the format file. It must be durable before RocksDB creates its first file, which marks
   * the directory as in use.
   */
  private static void writeFormat(Path path) throws IOException {
    try (FileChannel file =
        FileChannel.open(
            path.resolve(FORMAT_FILE),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      file.write(ByteBuffer.wrap(FORMAT.getBytes(StandardCharsets.ISO_8859_1)));
      file.force(true);
    }
    Directories.force(path);
  }

  private static void requireSupportedFormat(Path path) throws IOException {
    Path file = path.resolve(FORMAT_FILE);
    if (!Directories.mayExist(file)) {
      throw invalidDirectory(
          path, "the RocksDB directory was not created by Rutile (no " + FORMAT_FILE + " file)");
    }
    String found = Files.readString(file, StandardCharsets.ISO_8859_1);
    if (found.isEmpty()) {
      // Left by a power cut right after an earlier version created the directory.
      writeFormat(path);
      return;
    }
    if (!found.matches("rutile-engine \\d+\n")) {
      throw new EngineException(EngineException.Kind.CORRUPTION, file + ": the file is corrupt");
    }
    if (!found.equals(FORMAT)) {
      throw invalidDirectory(
          file,
          "unsupported format \"" + found.strip() + "\", expected \"" + FORMAT.strip() + "\"");
    }
  }

  private static void requireExpectedCfs(Path path, RocksOptions options) throws IOException {
    Set<String> expected = new TreeSet<>();
    for (Cf cf : Cf.values()) {
      expected.add(cf.wireName());
    }
    Set<String> found = new TreeSet<>();
    try (Options listing = options.forFiles()) {
      for (byte[] name : RocksDB.listColumnFamilies(listing, path.toString())) {
        found.add(new String(name, StandardCharsets.UTF_8));
      }
    } catch (RocksDBException e) {
      throw RocksErrors.translate(path + ": failed to open the engine", e);
    }
    // If the listing fails, RocksJava returns an empty list without the reason. Opening the
    // database then reports the error.
    if (!found.isEmpty() && !found.equals(expected) && !isPartiallyCreated(path)) {
      throw invalidDirectory(path, "found column families " + found + ", expected " + expected);
    }
  }

  /**
   * Whether a crash interrupted the database's creation. RocksDB creates the column families one by
   * one, and writes its first OPTIONS file last.
   */
  private static boolean isPartiallyCreated(Path path) throws IOException {
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(path, "{OPTIONS-*[0-9],*.sst,*.blob}")) {
      return !files.iterator().hasNext();
    }
  }

  /**
   * Checks the column family IDs, and that recovery has replayed all synced writes. Closes the
   * database if a check fails.
   */
  private static void check(Path path, OpenedDatabase opened, RocksOptions options) {
    try {
      for (Cf cf : Cf.values()) {
        int number = opened.cfHandles[cf.ordinal()].getID();
        if (number != cf.ordinal()) {
          throw invalidDirectory(
              path, "column family " + cf.wireName() + " has unexpected ID " + number);
        }
      }
      options.wal().check(opened.database.getLatestSequenceNumber());
    } catch (EngineException | IOException e) {
      NativeObjects.closeAll(List.of(opened.cfHandles));
      opened.database.close();
      throw e instanceof IOException io ? ioFailure(path, io) : (EngineException) e;
    }
  }

  private static EngineException invalidDirectory(Path path, String reason) {
    return new EngineException(EngineException.Kind.INVALID_ARGUMENT, path + ": " + reason);
  }

  private static byte[] name(Cf cf) {
    return cf.wireName().getBytes(StandardCharsets.UTF_8);
  }
}
