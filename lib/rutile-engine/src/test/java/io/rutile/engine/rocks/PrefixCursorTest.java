package io.rutile.engine.rocks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.mutant.DrawsThresholds;
import io.rutile.base.mutant.Thresholds;
import io.rutile.base.testing.Seeds;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.CompactionFilter;
import io.rutile.engine.api.EngineSnapshot;
import io.rutile.engine.api.KvEngine;
import io.rutile.engine.api.PrefixCursor;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.staging.StagedEngine;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrefixCursorTest {
  private static final int ROWS = 5;
  private static final byte[] FILTERED = key(0);

  @TempDir private Path directory;

  @Test
  void keepsItsPositionAcrossTombstonesWhenACompactionDropsAnEarlierKey() {
    try (RocksKvEngine engine = RocksKvEngine.open(directory, RocksConfig.small(), DropOne::new)) {
      try (WriteBatch batch = engine.newWriteBatch()) {
        for (int i = 1; i < 1000; i++) {
          batch.delete(Cf.WRITE, key(i));
        }
        List.of(FILTERED, key(1000), key(1001)).forEach(key -> batch.put(Cf.WRITE, key, key));
        engine.write(batch, false);
      }
      try (EngineSnapshot snapshot = engine.snapshot();
          PrefixCursor cursor = snapshot.prefixCursor(Cf.WRITE)) {
        assertThat(cursor.seek(FILTERED, "key".length())).isTrue();
        engine.flush();
        engine.compactRange(Cf.WRITE, Bytes.EMPTY, Bytes.EMPTY, true);
        assertThat(snapshot.get(Cf.WRITE, FILTERED)).isNull();

        assertThat(cursor.next()).isTrue();
        assertThat(cursor.key()).isEqualTo(key(1000));
      }
    }
  }

  /** Applies random cursor moves to rows among runs of tombstones, with staged changes on top. */
  @Seeds(6)
  @DrawsThresholds
  void returnsExactlyTheEntriesOfItsPrefix(long seed, @TempDir Path path) {
    Thresholds.draw(seed);
    SplittableRandom random = new SplittableRandom(seed);
    TreeSet<byte[]> model = new TreeSet<>(Bytes.ORDER);
    RocksConfig config = RocksConfig.small().with(Map.of("rocksdb.enable-block-reader", false));
    try (KvEngine engine = new StagedEngine(RocksKvEngine.open(path, config), 256, 0)) {
      for (int round = 0; round < 30; round++) {
        try (WriteBatch batch = engine.newWriteBatch()) {
          int deletePercent = random.nextBoolean() ? 0 : 90;
          for (int i = random.nextInt(deletePercent == 0 ? 12 : 300); i > 0; i--) {
            byte[] key = version(random, random.nextInt(ROWS));
            if (random.nextInt(100) < deletePercent) {
              batch.delete(Cf.WRITE, key);
              model.remove(key);
            } else {
              batch.put(Cf.WRITE, key, key);
              model.add(key);
            }
          }
          engine.write(batch, false);
        }
        try (EngineSnapshot snapshot = engine.snapshot()) {
          for (int lookup = 0; lookup < 10; lookup++) {
            try (PrefixCursor cursor =
                random.nextBoolean() ? snapshot.versionCursor() : snapshot.prefixCursor(Cf.WRITE)) {
              checkRandomMoves(cursor, model, random);
            }
          }
        }
      }
    }
  }

  private static void checkRandomMoves(
      PrefixCursor cursor, TreeSet<byte[]> model, SplittableRandom random) {
    for (int row = random.nextInt(ROWS); row < ROWS; row += random.nextInt(3)) {
      byte[] target = version(random, row);
      int prefix = target.length - KeyCodec.TIMESTAMP_LENGTH;
      byte[] end = Bytes.prefixEnd(Arrays.copyOf(target, prefix));
      if (random.nextInt(4) == 0 || cursor.trySteps(target, prefix, random.nextInt(40)) < 0) {
        cursor.seek(target, prefix);
      }
      Iterator<byte[]> expected = model.subSet(target, end).iterator();
      assertThat(cursor.valid()).isEqualTo(expected.hasNext());
      while (expected.hasNext() && random.nextInt(10) > 0) {
        assertThat(cursor.key()).isEqualTo(expected.next()).isEqualTo(cursor.value());
        assertThat(cursor.next()).isEqualTo(expected.hasNext());
      }
    }
  }

  private static byte[] version(SplittableRandom random, int number) {
    byte[] row = KeyCodec.dataKey(KeyCodec.encode(key(number)));
    return ByteBuffer.allocate(row.length + KeyCodec.TIMESTAMP_LENGTH)
        .put(row)
        .putLong(~random.nextLong(80))
        .array();
  }

  private static byte[] key(int number) {
    return "key%013d".formatted(number).getBytes(UTF_8);
  }

  private static final class DropOne implements CompactionFilter.Run {
    @Override
    public boolean needsValue(byte[] key) {
      return Arrays.equals(key, FILTERED);
    }

    @Override
    public boolean shouldDrop(byte[] value) {
      return true;
    }

    @Override
    public void end() {}
  }
}
