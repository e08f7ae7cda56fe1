package io.rutile.txn.raw;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.ManualTimers;
import io.rutile.base.codec.Numbers;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.base.metric.MetricRegistry;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.rocks.RocksConfig;
import io.rutile.engine.rocks.RocksKvEngine;
import io.rutile.txn.gc.CompactionScheduler;
import io.rutile.txn.gc.LocalRegions.LocalRegion;
import io.rutile.txn.testing.GcFixture;
import io.rutile.txn.testing.QueuePool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that compactions remove expired raw keys. */
class TtlCheckerTest {
  private static final long START_SECONDS = 1_700_000_000;
  private static final Duration INTERVAL = Duration.ofHours(12);
  private final QueuePool pool = new QueuePool();
  private static final int KEYS = 1000;

  @TempDir Path directory;

  private final ManualTimers clock = new ManualTimers(START_SECONDS * 1000);
  private RocksKvEngine engine;

  @BeforeEach
  void start() {
    MetricRegistry metrics = new MetricRegistry();
    engine =
        RocksKvEngine.open(
            directory,
            RocksConfig.small(),
            Map.of(Cf.DEFAULT, new TtlFilter(clock, metrics)),
            null);
    List<LocalRegion> regions = List.of(new LocalRegion(1, Bytes.EMPTY, Bytes.EMPTY, 0));
    new TtlChecker(
            new TtlChecker.Dependencies(
                engine,
                () -> regions,
                pool,
                new CompactionScheduler(
                    new CompactionScheduler.Dependencies(
                        engine,
                        () -> regions,
                        GcFixture.threadsOn(pool),
                        clock,
                        clock,
                        new MetricRegistry())),
                clock,
                clock,
                metrics),
            INTERVAL)
        .start();
  }

  @AfterEach
  void stop() {
    engine.close();
  }

  @Test
  void anIdleRegionIsCompactedOnceEnoughHasExpired() {
    for (int key = 0; key < KEYS; key++) {
      put(key, key < 10 ? 60 : key < 500 ? Duration.ofDays(1).toSeconds() - 60 : 0);
    }

    clock.advanceNanos(INTERVAL.toNanos());
    assertThat(storedKeyCount()).as("1% is not worth a compaction").isEqualTo(KEYS);

    clock.advanceNanos(INTERVAL.toNanos());
    assertThat(storedKeyCount()).isEqualTo(500);
  }

  @Test
  void anExpiredValueDoesNotReviveTheOneItReplaced() {
    put(0, 0);
    engine.compactRange(Cf.DEFAULT, Bytes.EMPTY, Bytes.EMPTY, true);
    put(0, 10);
    put(1, 10);
    engine.flush();
    put(1, 0);

    clock.advanceNanos(INTERVAL.toNanos());

    assertThat(engine.get(Cf.DEFAULT, key(0))).isNull();
    assertThat(engine.get(Cf.DEFAULT, key(1))).isNotNull();
  }

  private void put(int key, long ttlSeconds) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      batch.put(
          Cf.DEFAULT,
          key(key),
          Numbers.longBytes(ttlSeconds == 0 ? 0 : START_SECONDS + ttlSeconds));
      engine.write(batch, false);
    }
  }

  private long storedKeyCount() {
    return IntStream.range(0, KEYS).filter(key -> engine.get(Cf.DEFAULT, key(key)) != null).count();
  }

  private static byte[] key(int key) {
    return KeyCodec.dataKey(Numbers.longBytes(key));
  }
}
