package io.rutile.store.snapshot;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rutile.base.error.CorruptionException;
import io.rutile.base.error.ErrorCategory;
import io.rutile.base.error.RutileException;
import io.rutile.base.file.Directories;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.proto.eraftpb.Snapshot;
import io.rutile.proto.raftserverpb.RaftSnapshotData;
import io.rutile.proto.raftserverpb.SnapshotCFFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names, verifies and deletes the files of a snapshot: SSTs for each non-empty CF, except that the
 * lock CF uses a {@link PlainFile}.
 *
 * <p>File names include the region, term and index, so after a restart the files can be found from
 * the apply state alone. A received snapshot has a file for every CF, even an empty CF, so a
 * missing file means data loss. If a CF has several files, each name includes their count.
 */
public final class SnapshotFiles {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);
  private static final int COPY_BYTES = 256 * 1024;
  private static final Pattern NAME = Pattern.compile("(gen|rev)_\\d+_\\d+_\\d+_\\w+\\.sst");

  /** Whether the files belong to an outgoing or an incoming snapshot. */
  public enum Kind {
    /** Built here for another store. */
    OUTGOING("gen"),
    /** Received from another store. */
    INCOMING("rev");

    private final String prefix;

    Kind(String prefix) {
      this.prefix = prefix;
    }
  }

  /** A snapshot could not be written, read or verified. */
  public static final class SnapshotException extends RutileException {
    SnapshotException(String message) {
      super("KV:Raftstore:Snapshot", ErrorCategory.RETRY_LATER, message);
    }

    SnapshotException(String message, Throwable cause) {
      super("KV:Raftstore:Snapshot", ErrorCategory.RETRY_LATER, message, cause);
    }
  }

  /** One file of a snapshot, with its metadata. */
  record CfFile(Path path, SnapshotCFFile meta) {}

  private SnapshotFiles() {}

  /** The path of a CF's only file. */
  public static Path file(Path directory, Kind kind, String key, Cf cf) {
    return file(directory, kind, key, cf, "");
  }

  private static Path file(Path directory, Kind kind, String key, Cf cf, String suffix) {
    return directory.resolve(kind.prefix + "_" + key + "_" + cf.wireName() + suffix + ".sst");
  }

  /** The non-empty files that the metadata lists. */
  static List<CfFile> cfFiles(Path directory, Kind kind, String key, List<SnapshotCFFile> meta) {
    Map<Cf, Integer> total = new EnumMap<>(Cf.class);
    List<SnapshotCFFile> nonEmpty = meta.stream().filter(file -> file.getSize() > 0).toList();
    nonEmpty.forEach(file -> total.merge(cfOf(file), 1, Integer::sum));
    Map<Cf, Integer> count = new EnumMap<>(Cf.class);
    List<CfFile> cfFiles = new ArrayList<>();
    for (SnapshotCFFile file : nonEmpty) {
      Cf cf = cfOf(file);
      int fileCount = total.getOrDefault(cf, 1);
      int number = count.merge(cf, 1, Integer::sum);
      String suffix = fileCount == 1 ? "" : numberSuffix(number, fileCount);
      cfFiles.add(new CfFile(file(directory, kind, key, cf, suffix), file));
    }
    return cfFiles;
  }

  private static String numberSuffix(int number, int fileCount) {
    return "_" + number + "of" + fileCount;
  }

  /** The common part of the file names of one snapshot. */
  public static String key(long regionId, long term, long index) {
    return regionId + "_" + term + "_" + index;
  }

  public static RaftSnapshotData dataOf(Snapshot snapshot) {
    try {
      return RaftSnapshotData.parseFrom(snapshot.getData());
    } catch (InvalidProtocolBufferException e) {
      throw new CorruptionException(
          "KV:Raftstore:Snapshot", "failed to decode snapshot metadata", e);
    }
  }

  static SnapshotCFFile describe(DataFiles files, Path file, Cf cf) {
    CRC32 crc = new CRC32();
    long size = 0;
    try (InputStream in = files.read(file)) {
      byte[] buffer = new byte[COPY_BYTES];
      for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
        size += read;
        crc.update(buffer, 0, read);
      }
    } catch (IOException e) {
      throw new SnapshotException("cannot read " + file, e);
    }
    return SnapshotCFFile.newBuilder()
        .setCf(cf.wireName())
        .setSize(size)
        .setChecksum((int) crc.getValue())
        .build();
  }

  /** Checks a file's size and checksum against the sender's metadata. */
  static void verify(DataFiles files, Path file, SnapshotCFFile expected) {
    SnapshotCFFile found = describe(files, file, cfOf(expected));
    if (found.getSize() != expected.getSize() || found.getChecksum() != expected.getChecksum()) {
      throw new SnapshotException(
          file
              + " has "
              + found.getSize()
              + " bytes and checksum "
              + Integer.toUnsignedString(found.getChecksum())
              + ", but the snapshot metadata declares "
              + expected.getSize()
              + " and "
              + Integer.toUnsignedString(expected.getChecksum()));
    }
  }

  /**
   * Checks a received snapshot again, since it may have waited on disk. A plain file has no
   * checksums of its own.
   *
   * @throws CorruptionException when a file is missing or has changed
   */
  static void requireIntact(DataFiles files, Path directory, String key, RaftSnapshotData data) {
    receivedFiles(directory, key);
    try {
      for (CfFile cfFile :
          cfFiles(directory, Kind.INCOMING, key, data.getMeta().getCfFilesList())) {
        verify(files, cfFile.path(), cfFile.meta());
      }
    } catch (SnapshotException e) {
      throw new CorruptionException(
          "KV:Raftstore:Snapshot",
          "a received snapshot is corrupt and was not installed; restart the store to get another: "
              + e.getMessage(),
          e);
    }
  }

  static Cf cfOf(SnapshotCFFile file) {
    return Cf.ofWireName(file.getCf())
        .filter(cf -> cf != Cf.RAFT)
        .orElseThrow(() ->
            new SnapshotException("snapshot metadata lists unknown column family " + file.getCf()));
  }

  /**
   * The files of a snapshot, in stream order. A large CF may have several.
   *
   * @throws SnapshotException if the metadata lists a non-data CF, a CF in two separate places, or
   *     a negative size
   */
  static List<SnapshotCFFile> filesOf(RaftSnapshotData data) {
    Set<Cf> cfs = EnumSet.noneOf(Cf.class);
    Cf last = Cf.RAFT;
    for (SnapshotCFFile file : data.getMeta().getCfFilesList()) {
      Cf cf = cfOf(file);
      if (!cfs.add(cf) && cf != last) {
        throw new SnapshotException(
            "snapshot metadata lists column family " + file.getCf() + " twice");
      }
      last = cf;
      if (file.getSize() < 0) {
        throw new SnapshotException(
            "snapshot metadata declares an invalid size of "
                + Long.toUnsignedString(file.getSize())
                + " bytes for column family "
                + file.getCf());
      }
    }
    return data.getMeta().getCfFilesList();
  }

  /** Creates empty files for a received snapshot's empty CFs, and syncs the directory. */
  static void seal(Path directory, String key, List<CfFile> cfFiles) throws IOException {
    Set<Cf> empty = EnumSet.copyOf(List.of(Cf.data()));
    cfFiles.forEach(cfFile -> empty.remove(cfOf(cfFile.meta())));
    for (Cf cf : empty) {
      Files.write(file(directory, Kind.INCOMING, key, cf), new byte[0]);
    }
    Directories.force(directory);
  }

  /**
   * The non-empty files of a received snapshot, by CF.
   *
   * @throws CorruptionException if a file is missing
   */
  static Map<Cf, List<Path>> receivedFiles(Path directory, String key) {
    Map<Cf, List<Path>> found = new EnumMap<>(Cf.class);
    for (Cf cf : Cf.data()) {
      List<Path> files = receivedFilesOfCf(directory, key, cf);
      if (!files.isEmpty()) {
        found.put(cf, files);
      }
    }
    return found;
  }

  private static List<Path> receivedFilesOfCf(Path directory, String key, Cf cf) {
    Path singleFile = file(directory, Kind.INCOMING, key, cf);
    int fileCount = numberedFileCount(directory, key, cf);
    List<Path> files = new ArrayList<>();
    for (int number = 1; number <= fileCount; number++) {
      files.add(file(directory, Kind.INCOMING, key, cf, numberSuffix(number, fileCount)));
    }
    if (fileCount == 0) {
      files.add(singleFile);
    }
    try {
      for (Path file : files) {
        if (Files.size(file) == 0 && file.equals(singleFile)) {
          return List.of();
        }
      }
    } catch (IOException e) {
      throw new CorruptionException(
          "KV:Raftstore:Snapshot",
          e.getMessage() + ": a file of a received snapshot is missing",
          e);
    }
    return files;
  }

  /**
   * Creates hard links to the received files, which the engine can ingest by moving instead of
   * copying. The files themselves stay, so that an interrupted install can be repeated. Returns
   * null if the file system does not support links.
   */
  static @Nullable List<Path> createLinks(Path directory, String key, List<Path> files) {
    List<Path> links = new ArrayList<>();
    try {
      for (Path file : files) {
        Path link =
            directory.resolve(Kind.INCOMING.prefix + "_" + key + "_link" + links.size() + ".sst");
        Files.deleteIfExists(link);
        links.add(Files.createLink(link, file));
      }
      return links;
    } catch (UnsupportedOperationException | IOException e) {
      return null;
    }
  }

  /** The number of numbered files that a CF has; 0 if it has a single file. */
  private static int numberedFileCount(Path directory, String key, Cf cf) {
    String start = Kind.INCOMING.prefix + "_" + key + "_" + cf.wireName() + "_";
    for (Path file : list(directory, start)) {
      String name = file.getFileName().toString();
      int separator = name.indexOf("of", start.length());
      return Integer.parseInt(name.substring(separator + 2, name.length() - ".sst".length()));
    }
    return 0;
  }

  private static List<Path> list(Path directory, String start) {
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, start + "*")) {
      files.forEach(found::add);
    } catch (IOException e) {
      throw new SnapshotException("cannot read " + directory, e);
    }
    return found;
  }

  /** Deletes a snapshot's files. Any that cannot be deleted now are deleted at the next start. */
  public static void delete(Path directory, Kind kind, String key) {
    for (Path file : list(directory, kind.prefix + "_" + key + "_")) {
      try {
        Files.deleteIfExists(file);
      } catch (IOException e) {
        LOG.atWarn().addKeyValue("path", file).setCause(e).log("failed to delete snapshot file");
      }
    }
  }

  /** Removes all snapshot files, and nothing else: the directory may be the root of a disk. */
  public static void deleteAll(Path directory) {
    try {
      Directories.deleteFiles(directory, SnapshotFiles::isSnapshotFile);
    } catch (IOException e) {
      throw new SnapshotException("failed to delete stale snapshot files in " + directory, e);
    }
  }

  public static boolean isSnapshotFile(String name) {
    return NAME.matcher(name).matches();
  }
}
