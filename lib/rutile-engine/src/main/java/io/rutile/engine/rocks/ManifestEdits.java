package io.rutile.engine.rocks;

import io.rutile.base.file.Directories;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.EngineException;
import io.rutile.engine.logformat.LogFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * Removes an SST file from the MANIFEST of a closed database. RocksDB has no call that drops an L0
 * file without reading it. The edit is one more record in RocksDB's own format, written to a copy
 * that replaces the MANIFEST atomically. The next open deletes the file as obsolete. Stateless.
 */
final class ManifestEdits {
  // Tags of a version edit.
  private static final int DELETED_FILE = 6;
  private static final int COLUMN_FAMILY = 200;

  private ManifestEdits() {}

  static void removeFile(Path directory, DataFiles files, Cf cf, int level, long number)
      throws IOException {
    ByteArrayOutputStream edit = new ByteArrayOutputStream();
    for (long field : new long[] {COLUMN_FAMILY, cf.ordinal(), DELETED_FILE, level, number}) {
      writeVarint(edit, field);
    }
    Path manifest = currentManifest(directory, files);
    Path copy = directory.resolve(manifest.getFileName() + ".dbtmp");
    try (InputStream in = files.read(manifest);
        OutputStream out = files.write(copy)) {
      out.write(LogFormat.encodeRecord(edit.toByteArray(), in.transferTo(out)));
    }
    try (FileChannel channel = FileChannel.open(copy, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    Files.move(copy, manifest, StandardCopyOption.ATOMIC_MOVE);
    Directories.force(directory);
  }

  /**
   * Returns the path of the MANIFEST that CURRENT names.
   *
   * @throws EngineException of kind CORRUPTION if there is no such file
   */
  static Path currentManifest(Path directory, DataFiles files) throws IOException {
    Path manifest = directory.resolve(currentName(directory, files));
    if (!Directories.mayExist(manifest)) {
      throw noManifest(directory);
    }
    return manifest;
  }

  /** Returns the MANIFEST name in CURRENT. An open database may replace that file at any time. */
  static String currentName(Path directory, DataFiles files) throws IOException {
    try (InputStream in = files.read(directory.resolve(EngineDirectory.CURRENT))) {
      String name = new String(in.readAllBytes(), StandardCharsets.US_ASCII).strip();
      if (!name.matches("MANIFEST-\\d{1,18}")) {
        throw noManifest(directory);
      }
      return name;
    }
  }

  private static EngineException noManifest(Path directory) {
    return new EngineException(
        EngineException.Kind.CORRUPTION,
        directory.resolve(EngineDirectory.CURRENT) + ": does not name a readable MANIFEST");
  }

  private static void writeVarint(ByteArrayOutputStream out, long value) {
    long remaining = value;
    for (; remaining >= 0x80; remaining >>>= 7) {
      out.write((int) (remaining & 0x7f) | 0x80);
    }
    out.write((int) remaining);
  }
}
