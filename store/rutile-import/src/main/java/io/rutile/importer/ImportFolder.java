package io.rutile.importer;

import io.rutile.backup.storage.LocalFolder;
import io.rutile.base.file.Directories;
import io.rutile.engine.api.Cf;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.metapb.RegionEpoch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directory in which SST files are staged until their region ingests them. A file's name
 * encodes its region and epoch: {@code {uuid}_{region}_{conf_ver}_{version}_{cf}_2.sst}. Temporary
 * files and the hard links given to the engine are in subdirectories, which are emptied at startup.
 * Thread-safe.
 */
final class ImportFolder {
  private static final int UUID_BYTES = 16;
  private static final Pattern NAME =
      Pattern.compile("[0-9a-f-]{36}_(\\d{1,19})_(\\d{1,19})_(\\d{1,19})_[a-z]+_2\\.sst");

  /**
   * A staged file.
   *
   * @param epoch the region's epoch when the file was created
   */
  record StagedFile(Path file, long regionId, RegionEpoch epoch) {}

  private final Path directory;
  private final Path tempDir;
  private final Path linkDir;
  private final AtomicLong nextFileId = new AtomicLong();

  /** Creates the directory if needed. */
  ImportFolder(Path directory) {
    this.directory = directory;
    this.tempDir = directory.resolve(".temp");
    this.linkDir = directory.resolve(".clone");
    try {
      createOrEmpty(tempDir);
      createOrEmpty(linkDir);
    } catch (IOException e) {
      throw ImportException.io("failed to prepare import directory " + directory, e);
    }
  }

  private static void createOrEmpty(Path folder) throws IOException {
    Files.createDirectories(folder);
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.toList()) {
        Files.deleteIfExists(file);
      }
    }
  }

  /** Returns the path of the completed file. */
  Path file(SSTMeta meta) {
    if (meta.getUuid().size() != UUID_BYTES) {
      throw ImportException.badFormat("the uuid must have 16 bytes, not " + meta.getUuid().size());
    }
    ByteBuffer uuid = meta.getUuid().asReadOnlyByteBuffer();
    return directory.resolve(
        new UUID(uuid.getLong(), uuid.getLong())
            + "_"
            + Long.toUnsignedString(meta.getRegionId())
            + "_"
            + Long.toUnsignedString(meta.getRegionEpoch().getConfVer())
            + "_"
            + Long.toUnsignedString(meta.getRegionEpoch().getVersion())
            + "_"
            + columnFamily(meta).wireName()
            + "_2.sst");
  }

  /** Returns the file's CF, which must be default or write. */
  static Cf columnFamily(SSTMeta meta) {
    return Cf.ofWireName(meta.getCfName())
        .filter(cf -> cf == Cf.DEFAULT || cf == Cf.WRITE)
        .orElseThrow(() ->
            ImportException.badFormat(
                "SST files cannot be imported into column family " + meta.getCfName()));
  }

  boolean has(SSTMeta meta) {
    return Files.exists(file(meta));
  }

  Path newTempFile() {
    return tempDir.resolve(nextFileId.getAndIncrement() + ".sst");
  }

  static void sync(Path file) {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(true);
    } catch (IOException e) {
      throw ImportException.io("failed to sync " + file, e);
    }
  }

  /** Durably renames a complete, synced file to its final path, replacing any existing file. */
  void publish(Path source, SSTMeta meta) {
    Path file = file(meta);
    try {
      Files.move(source, file, StandardCopyOption.ATOMIC_MOVE);
      Directories.force(directory);
    } catch (IOException e) {
      throw ImportException.io("failed to rename SST file to " + file, e);
    }
  }

  /** Creates a hard link that the engine may move; null if the file system cannot create one. */
  @Nullable Path link(SSTMeta meta) {
    Path link = linkDir.resolve(nextFileId.getAndIncrement() + ".sst");
    try {
      return Files.createLink(link, file(meta));
    } catch (UnsupportedOperationException | IOException e) {
      return null;
    }
  }

  static void delete(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      throw ImportException.io("failed to delete " + file, e);
    }
  }

  /** Deletes the local copies of objects at or below the path {@code prefix}. */
  void clear(String prefix) {
    Path copies = LocalFolder.resolveInside(directory, prefix);
    String topLevelName =
        directory.toAbsolutePath().normalize().relativize(copies).getName(0).toString();
    // A committed ingest command may still need the files at the top level of the directory.
    if (topLevelName.isEmpty()
        || isImportFile(topLevelName)
        || List.of(tempDir, linkDir).contains(directory.resolve(topLevelName))) {
      throw ImportException.badFormat(
          "the prefix \"" + prefix + "\" covers files in use by imports");
    }
    if (Files.exists(copies)) {
      Directories.delete(copies);
    }
  }

  static boolean isImportFile(String name) {
    return NAME.matcher(name).matches();
  }

  /** Returns all staged files. Files with other names are ignored. */
  List<StagedFile> staged() {
    List<StagedFile> found = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          found.add(
              new StagedFile(
                  file,
                  Long.parseUnsignedLong(name.group(1)),
                  RegionEpoch.newBuilder()
                      .setConfVer(Long.parseUnsignedLong(name.group(2)))
                      .setVersion(Long.parseUnsignedLong(name.group(3)))
                      .build()));
        }
      }
      return found;
    } catch (IOException e) {
      throw ImportException.io("failed to list import directory " + directory, e);
    }
  }
}
