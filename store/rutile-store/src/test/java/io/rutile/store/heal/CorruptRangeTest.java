package io.rutile.store.heal;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CorruptFile;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.store.region.DataKeys;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CorruptRangeTest {
  @Test
  void deletingAFilesRangeKeepsTheOlderVersionsOfItsLastRowVisible(@TempDir Path directory) {
    RocksConfig config = RocksConfig.small().with(Map.of("rocksdb.point-deletes-max", 8));
    try (RocksKvEngine engine = RocksKvEngine.open(directory, config)) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        for (int row = 0; row < 99; row++) {
          for (int timestamp = 1; timestamp < 9; timestamp++) {
            batch.put(Cf.WRITE, version(row, timestamp), Bytes.EMPTY);
          }
        }
        engine.write(batch, false);
      }
      engine.flush();
      KeyRange range = new KeyRange(version(1, 9), Bytes.next(version(50, 5)));
      CorruptFile file = new CorruptFile("7.sst", Cf.WRITE, range, "checksum mismatch");

      try (WriteBatch batch = engine.newWriteBatch()) {
        ((Corruption.DataSst) Corruption.of(file, Optional::empty)).deleteKeys(batch);
        engine.write(batch, false);
      }

      try (EngineSnapshot snapshot = engine.snapshot();
          PrefixCursor versions = snapshot.versionCursor()) {
        int prefix = version(0, 0).length - KeyCodec.TIMESTAMP_LENGTH;
        assertThat(versions.seek(version(49, 99), prefix)).isFalse();
        assertThat(versions.seek(version(50, 99), prefix)).isTrue();
        assertThat(versions.key()).isEqualTo(version(50, 4));
      }
    }
  }

  private static byte[] version(long row, long timestamp) {
    return DataKeys.of(
        KeyCodec.appendTimestamp(KeyCodec.encode(Numbers.longBytes(row)), timestamp));
  }
}
