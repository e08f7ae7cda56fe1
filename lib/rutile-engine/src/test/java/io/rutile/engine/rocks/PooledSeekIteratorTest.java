package io.rutile.engine.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.KeyCodec;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.EngineIterator;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.WriteBatch;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PooledSeekIteratorTest {
  private static final byte[] FILTERED = key(0);

  @TempDir private Path directory;

  @Test
  void keepsItsPlaceAcrossTombstonesWhenACompactionDropsAnEarlierKey() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.small(), DropOne::new)) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        for (int i = 1; i < 1000; i++) {
          batch.delete(Cf.WRITE, key(i));
        }
        List.of(FILTERED, key(1000), key(1001)).forEach(key -> batch.put(Cf.WRITE, key, key));
        engine.write(batch, false);
      }
      try (EngineSnapshot snapshot = engine.snapshot();
          EngineIterator cursor = snapshot.nearby(Cf.WRITE)) {
        assertThat(cursor.seek(FILTERED, "key".length())).isTrue();
        engine.flush();
        engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
        assertThat(snapshot.get(Cf.WRITE, FILTERED)).isNull();

        assertThat(cursor.next()).isTrue();
        assertThat(cursor.key()).isEqualTo(key(1000));
      }
    }
  }

  @Seeds(3)
  void aPooledSeekIteratorThatIsAlreadyAtTheRowFindsTheSameVersions(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    TreeSet<byte[]> stored = new TreeSet<>(Bytes.ORDER);
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.small());
        WriteBatch batch = engine.newWriteBatch()) {
      for (int i = 0; i < 12; i++) {
        stored.add(version(random));
      }
      stored.forEach(key -> batch.put(Cf.WRITE, key, key));
      engine.write(batch, false);
      try (EngineSnapshot snapshot = engine.snapshot()) {
        for (int i = 0; i < 2000; i++) {
          byte[] target = version(random);
          byte[] row = Arrays.copyOf(target, target.length - KeyCodec.TIMESTAMP_LENGTH);
          byte[] expected = stored.ceiling(target);
          try (EngineIterator cursor =
              random.nextBoolean() ? snapshot.versions() : snapshot.nearby(Cf.WRITE)) {
            boolean found = cursor.seek(target, row.length) && Bytes.startsWith(cursor.key(), row);
            assertThat(found).isEqualTo(expected != null && Bytes.startsWith(expected, row));
            if (found) {
              assertThat(cursor.key()).isEqualTo(expected);
            }
            if (found && random.nextInt(4) == 0) {
              cursor.next();
            }
          }
        }
      }
    }
  }

  private static byte[] version(SplittableRandom random) {
    byte[] row = KeyCodec.dataKey(KeyCodec.encode(key(random.nextInt(3))));
    return ByteBuffer.allocate(row.length + KeyCodec.TIMESTAMP_LENGTH)
        .put(row)
        .putLong(~random.nextLong(20))
        .array();
  }

  private static byte[] key(int number) {
    return "key%013d".formatted(number).getBytes(UTF_8);
  }

  private static final class DropOne implements CompactionFilter.Run {
    @Override
    public boolean looksAt(byte[] key) {
      return Arrays.equals(key, FILTERED);
    }

    @Override
    public boolean drops(byte[] value) {
      return true;
    }

    @Override
    public void end() {}
  }
}
