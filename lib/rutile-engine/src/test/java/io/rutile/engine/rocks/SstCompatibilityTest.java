package io.rutile.engine.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.Numbers;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.SstWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SST files in snapshots and backups must be readable by TiKV, whose RocksDB is older. */
class SstCompatibilityTest {
  /** The suffix of the table property's name. The property's value follows it in the file. */
  private static final String UNIFORM_BLOCKS = "uniform.blocks";

  private static final int ROWS = 20_000;

  @TempDir Path directory;

  @Test
  void anIndexOfEvenlySpreadKeysIsNotFlaggedUniform() throws IOException {
    Path file = directory.resolve("even.sst");
    try (RocksKvEngine engine =
            RocksKvEngine.open(directory.resolve("engine"), RocksConfig.small());
        SstWriter writer = engine.newSstWriter(Cf.WRITE, file)) {
      for (int row = 0; row < ROWS; row++) {
        writer.put(Numbers.longBytes(row), new byte[50]);
      }
      writer.finish();
    }
    byte[] bytes = Files.readAllBytes(file);
    String text = new String(bytes, StandardCharsets.ISO_8859_1);
    int offset = text.indexOf(UNIFORM_BLOCKS);
    assertThat(offset < 0 ? 0 : bytes[offset + UNIFORM_BLOCKS.length()]).isZero();
  }
}
