package io.rutile.cli.backup;

import static io.rutile.cli.testing.OneNode.withRetries;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.cli.CommandRun;
import io.rutile.cli.pdctl.PdHttp;
import io.rutile.cli.testing.OneNode;
import io.rutile.client.KeyValue;
import io.rutile.client.Range;
import io.rutile.client.Rutile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A full backup, an incremental backup and a log that the first release wrote still restore. */
class EarlierReleaseTest {
  @TempDir Path directory;

  private void unpack() throws IOException {
    try (ZipInputStream zip =
        new ZipInputStream(
            Objects.requireNonNull(getClass().getResourceAsStream("first-release.zip")))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = directory.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(zip, file);
      }
    }
  }

  private String path(String name) {
    return directory.resolve(name).toString();
  }

  /** The files were written by a clock that may be ahead of this machine's. */
  private void advanceTso(OneNode cluster) throws IOException {
    byte[] checkpoint =
        Files.readAllBytes(directory.resolve("log/v1/global_checkpoint/central_global.ts"));
    long minTs = Long.reverseBytes(ByteBuffer.wrap(checkpoint).getLong()) + 1;
    if (withRetries(cluster.db()::timestamp) < minTs) {
      try (PdHttp pd = new PdHttp(cluster.endpoint(), null)) {
        pd.post(
            "/pd/api/v1/admin/reset-ts",
            Map.of("tso", Long.toString(minTs), "force-use-larger", true));
      }
    }
  }

  @Test
  void restoresToTheEndOfTheLog() throws IOException {
    unpack();
    try (OneNode target = OneNode.start(directory.resolve("target"), Map.of())) {
      advanceTso(target);
      CommandRun run =
          CommandRun.of(
              "restore",
              path("full"),
              path("incremental"),
              "--log",
              path("log"),
              "--pd",
              target.endpoint());
      assertThat(run.err()).isEmpty();
      assertThat(run.out()).contains("the log changed 2 keys", "3 keys are restored");
      Rutile client = target.db();
      List<KeyValue> pairs = withRetries(() -> client.snapshot().scan(Range.all()).toList());
      assertThat(pairs)
          .map(pair -> pair.key().concat(pair.value()).toUtf8())
          .containsExactly("a2", "d" + "y".repeat(300), "n9");
    }
  }
}
