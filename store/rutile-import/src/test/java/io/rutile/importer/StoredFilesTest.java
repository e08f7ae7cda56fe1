package io.rutile.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rutile.base.error.RutileException;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.DataFiles;
import io.rutile.engine.api.SstWriter;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.importsstpb.SSTMeta;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredFilesTest {
  @TempDir Path directory;

  private final MemoryKvEngine engine = new MemoryKvEngine();

  private static RegionEpoch epoch(long version) {
    return RegionEpoch.newBuilder().setConfVer(2).setVersion(version).build();
  }

  private static SSTMeta meta(int id, String cf, long version) {
    return SSTMeta.newBuilder()
        .setUuid(
            ByteString.copyFrom(new byte[15]).concat(ByteString.copyFrom(new byte[] {(byte) id})))
        .setRegionId(7)
        .setRegionEpoch(epoch(version))
        .setCfName(cf)
        .build();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private SSTMeta stageFile(StoredFiles files, SSTMeta meta, String key) {
    try (FileBuilder builder = new FileBuilder(engine, files.folder(), meta)) {
      builder.put(bytes(key), bytes("1"));
      SSTMeta complete = builder.finish();
      assertThat(complete).isNotNull();
      return complete;
    }
  }

  @Test
  void filesStayUntilTheyAreReleased() {
    StoredFiles files = new StoredFiles(directory);
    SSTMeta value = stageFile(files, meta(1, "default", 3), "za");
    SSTMeta record = stageFile(files, meta(1, "write", 3), "zb");
    assertThat(files.ingest(engine, List.of(record, meta(2, "write", 3)))).isFalse();
    assertThat(engine.get(Cf.WRITE, bytes("zb"))).isNull();
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(files.ingest(engine, List.of(record, value))).isTrue();
      assertThat(engine.get(Cf.DEFAULT, bytes("za"))).isEqualTo(bytes("1"));
      assertThat(engine.get(Cf.WRITE, bytes("zb"))).isEqualTo(bytes("1"));
    }
    files.release(List.of(record, value));
    assertThat(files.ingest(engine, List.of(record, value))).isFalse();
  }

  @Test
  void aFileWithKeysOfAnotherRegionIsRejected() {
    StoredFiles files = new StoredFiles(directory);
    Region region =
        Region.newBuilder()
            .setStartKey(ByteString.copyFromUtf8("b"))
            .setEndKey(ByteString.copyFromUtf8("d"))
            .build();
    files.requireInside(engine, stageFile(files, meta(1, "write", 3), "zc"), region);
    for (String key : List.of("za", "zd", "not a data key")) {
      SSTMeta file = stageFile(files, meta(2, "write", 3), key);
      assertThatThrownBy(() -> files.requireInside(engine, file, region))
          .isInstanceOf(RutileException.class);
    }
  }

  @Test
  void clearRejectsTheImportDirectoryItself() {
    StoredFiles files = new StoredFiles(directory);
    SSTMeta staged = stageFile(files, meta(1, "write", 3), "za");
    for (String prefix : List.of(".", "a/..", ".temp")) {
      assertThatThrownBy(() -> files.folder().clear(prefix))
          .hasMessageContaining("in use by imports");
    }
    assertThat(files.folder().has(staged)).isTrue();
  }

  /** A ZIP file system has no hard links. */
  @Test
  void filesAreCopiedIfHardLinksAreUnsupported() throws Exception {
    try (FileSystem archive =
        FileSystems.newFileSystem(directory.resolve("a.zip"), Map.of("create", "true"))) {
      StoredFiles files = new StoredFiles(archive.getPath("/import"));
      SSTMeta meta = meta(1, "write", 3);
      try (SstWriter writer = engine.newSstWriter(Cf.WRITE, files.folder().file(meta))) {
        writer.put(bytes("za"), bytes("1"));
        long unused = writer.finish();
      }
      for (int attempt = 0; attempt < 2; attempt++) {
        assertThat(files.ingest(engine, List.of(meta))).isTrue();
        assertThat(engine.get(Cf.WRITE, bytes("za"))).isEqualTo(bytes("1"));
      }
    }
  }

  @Test
  void cleanupDeletesStaleFiles() throws Exception {
    StoredFiles files = new StoredFiles(directory);
    SSTMeta old = stageFile(files, meta(1, "write", 3), "za");
    SSTMeta present = stageFile(files, meta(2, "write", 4), "za");
    SSTMeta ahead = stageFile(files, meta(3, "write", 5), "za");
    Files.writeString(directory.resolve("stranger"), "");
    Region region = Region.newBuilder().setId(7).setRegionEpoch(epoch(4)).build();
    files.cleanUp(id -> id == 7 ? Optional.of(region) : Optional.empty());
    assertThat(files.folder().has(old)).isFalse();
    assertThat(files.folder().has(present)).isTrue();
    assertThat(files.folder().has(ahead)).isTrue();
    files.cleanUp(id -> Optional.empty());
    assertThat(files.folder().has(present)).isFalse();
    assertThat(directory.resolve("stranger")).exists();
  }

  @Test
  void temporaryFilesAreDeletedAtStartup() throws Exception {
    StoredFiles files = new StoredFiles(directory);
    Files.writeString(files.folder().newTempFile(), "half");
    SSTMeta complete = stageFile(files, meta(1, "write", 3), "za");
    StoredFiles reopened = new StoredFiles(directory);
    assertThat(reopened.folder().has(complete)).isTrue();
    assertThat(directory.resolve(".temp")).isEmptyDirectory();
  }

  @Test
  void anUploadMustMatchItsChecksum() {
    StoredFiles files = new StoredFiles(directory);
    CRC32 crc = new CRC32();
    crc.update(bytes("data"));
    SSTMeta meta = meta(1, "write", 3).toBuilder().setCrc32((int) crc.getValue()).build();
    try (Upload partial = new Upload(DataFiles.PLAIN, files.folder(), meta)) {
      partial.write(ByteString.copyFromUtf8("da"));
      assertThatThrownBy(partial::finish).hasMessageContaining("FileCorrupted");
    }
    assertThat(files.folder().has(meta)).isFalse();
    try (Upload complete = new Upload(DataFiles.PLAIN, files.folder(), meta)) {
      complete.write(ByteString.copyFromUtf8("da"));
      complete.write(ByteString.copyFromUtf8("ta"));
      complete.finish();
    }
    assertThat(files.folder().has(meta)).isTrue();
    assertThatThrownBy(() -> new Upload(DataFiles.PLAIN, files.folder(), meta))
        .hasMessageContaining("FileExists");
  }

  @Test
  void clearRejectsPathsOutsideTheImportDirectory() {
    StoredFiles files = new StoredFiles(directory.resolve("import"));
    for (String prefix : List.of("", "..", "a/../../b", "/tmp")) {
      assertThatThrownBy(() -> files.folder().clear(prefix)).hasMessageContaining("InvalidSSTPath");
    }
    for (String inUse : List.of(".", "v1/..", ".temp", ".clone/0.sst")) {
      assertThatThrownBy(() -> files.folder().clear(inUse)).hasMessageContaining("in use");
    }
    files.folder().clear("v1/backup");
  }
}
