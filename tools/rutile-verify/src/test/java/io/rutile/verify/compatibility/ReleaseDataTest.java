package io.rutile.verify.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.testing.OneNode;
import io.rutile.client.Bytes;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import io.rutile.client.Scan;
import io.rutile.verify.compatibility.ReleaseData.Round;
import io.rutile.verify.workload.Connections;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Opens the directories that each release left after a crash, and reads every version in them.
 * {@code 0.3.1-wal-bypassed} was killed while it skipped RocksDB's WAL, after an atomic flush.
 */
class ReleaseDataTest {
  private static final int LOG_FORMAT_OFFSET = Long.BYTES;

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "0.1.0, 1",
    "0.2.0-encrypted,",
    "0.3.0, 2",
    "0.3.1, 2",
    "0.3.1-wal-bypassed, 2",
    "0.4.0, 2",
    "0.4.1, 2",
    "0.5.0, 2",
    "0.6.0, 2"
  })
  void oldDataIsReadableAndAcceptsNewWrites(String fixture, @Nullable Integer logFormat)
      throws IOException {
    List<Path> files = unpack(fixture);
    boolean encrypted = fixture.endsWith("-encrypted");
    assertThat(files).anyMatch(file -> file.toString().endsWith(".sst"));
    assertThat(files.contains(directory.resolve("tikv/encryption.keys"))).isEqualTo(encrypted);
    if (!encrypted) {
      assertThat(newestLogFormat(files)).isEqualTo(logFormat);
    }

    try (OneNode node =
            OneNode.start(directory, encrypted ? ReleaseData.encryption(directory) : Map.of());
        Connections cluster = new Connections(node.pd.clientUrl())) {
      Rutile db = cluster.db();
      assertThat(Connections.withRetries(() -> read(db.raw().scan(prefix(ReleaseData.RAW)))))
          .isEqualTo(ReleaseData.dataAfter(ReleaseData.RAW, Round.RAFT_LOG_ONLY));
      for (Round round : Round.values()) {
        long ts =
            db.raw().get(Bytes.of(ReleaseData.TIMESTAMP + round.ordinal())).orElseThrow().toLong();
        assertThat(db.timestamp()).isGreaterThan(ts);
        assertThat(read(db.snapshot(ts).scan(prefix(ReleaseData.TXN))))
            .as("after round %s", round)
            .isEqualTo(ReleaseData.dataAfter(ReleaseData.TXN, round));
      }
      Bytes key = Bytes.of(ReleaseData.TXN + 1);
      db.update(txn -> txn.put(key, key));
      assertThat(db.snapshot().get(key)).contains(key);
      assertThat(node.fatalErrors).isEmpty();
    }
  }

  private static Range prefix(String prefix) {
    return Range.prefix(Bytes.of(prefix));
  }

  private static Map<Bytes, Bytes> read(Scan scan) {
    Map<Bytes, Bytes> data = new TreeMap<>();
    scan.forEach(entry -> data.put(entry.key(), entry.value()));
    return data;
  }

  private int newestLogFormat(List<Path> files) throws IOException {
    int newest = 0;
    for (Path file : files) {
      if (file.startsWith(directory.resolve("tikv")) && file.toString().endsWith(".raftlog")) {
        newest =
            Math.max(newest, ByteBuffer.wrap(Files.readAllBytes(file)).getInt(LOG_FORMAT_OFFSET));
      }
    }
    return newest;
  }

  private List<Path> unpack(String fixture) throws IOException {
    List<Path> files = new ArrayList<>();
    try (ZipInputStream zip =
        new ZipInputStream(Files.newInputStream(ReleaseData.FOLDER.resolve(fixture + ".zip")))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
        files.add(file);
      }
    }
    return files;
  }
}
