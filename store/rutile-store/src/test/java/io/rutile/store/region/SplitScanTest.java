package io.rutile.store.region;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.engine.api.Cf;
import io.rutile.engine.api.WriteBatch;
import io.rutile.engine.memory.MemoryKvEngine;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import io.rutile.store.settings.RaftstoreConfig;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SplitScanTest {
  private final MemoryKvEngine engine = new MemoryKvEngine();
  private final RegionImage image =
      new RegionImage(Region.getDefaultInstance(), Peer.getDefaultInstance());

  @AfterEach
  void close() {
    engine.close();
  }

  private static byte[] key(int number) {
    return KeyCodec.encode("%04d".formatted(number).getBytes(UTF_8));
  }

  private void put(Cf cf, int number, long version, int valueBytes) {
    try (WriteBatch batch = engine.newWriteBatch()) {
      byte[] versioned = KeyCodec.appendTimestamp(key(number), version);
      batch.put(cf, DataKeys.of(versioned), new byte[valueBytes]);
      engine.write(batch, false);
    }
  }

  /** Regions with more than 10 keys split into regions of 7. */
  private static RaftstoreConfig.Split config() {
    return RaftstoreConfig.defaults()
        .with("coprocessor.region-split-keys", 7)
        .with("coprocessor.region-max-keys", 10)
        .split();
  }

  private List<Integer> split(boolean force) {
    return SplitScan.run(engine, image, config(), force).splitKeys().stream()
        .map(key -> Integer.parseInt(new String(KeyCodec.decode(key), UTF_8)))
        .toList();
  }

  @Test
  void onlyCommittedVersionsCountAsKeys() {
    for (int i = 0; i < 100; i++) {
      put(Cf.DEFAULT, i, 1, 10);
    }
    assertThat(split(false)).isEmpty();
    for (int i = 0; i < 12; i++) {
      put(Cf.WRITE, i, 2, 10);
    }
    assertThat(split(false)).containsExactly(7);
  }

  @Test
  void estimatesFindSplitKeysInSkewedData() {
    for (int i = 0; i < 1000; i++) {
      put(Cf.DEFAULT, i, 1, i < 100 ? 9000 : 1000);
    }
    long quarter =
        engine.approximateSize(Cf.DEFAULT, DataKeys.of(key(0)), DataKeys.endOf(new byte[0])) / 4;

    List<byte[]> keys = new SplitEstimate(engine, image, quarter, Long.MAX_VALUE).keys(10, 0.5);

    assertThat(keys).hasSize(3);
    byte[] start = key(0);
    for (byte[] end : keys) {
      assertThat(KeyCodec.decode(end)).hasSize(4);
      assertThat(engine.approximateSize(Cf.DEFAULT, DataKeys.of(start), DataKeys.of(end)))
          .isBetween(quarter * 95 / 100, quarter * 105 / 100);
      start = end;
    }
  }

  @Test
  void estimatesNeverSplitTheVersionsOfOneRow() {
    for (int version = 1; version <= 100; version++) {
      put(Cf.WRITE, 5, version, 100);
    }

    assertThat(new SplitEstimate(engine, image, 1000, 10).keys(10, 0.5)).isEmpty();
  }

  @Test
  void noTinyRegionIsLeftAtTheEnd() {
    for (int i = 0; i < 16; i++) {
      put(Cf.WRITE, i, 1, 10);
    }
    assertThat(split(false)).containsExactly(7);
    put(Cf.WRITE, 16, 1, 10);
    assertThat(split(false)).containsExactly(7, 14);
  }

  @Test
  void aForcedSplitHalvesTheBytes() {
    for (int i = 0; i < 4_000; i++) {
      put(Cf.DEFAULT, i, 1, i < 2_000 ? 10 : 100);
      put(Cf.WRITE, i, 2, 10);
    }
    // The small rows have 56 bytes and the large ones 146. The midpoint of all 404,000 bytes lies
    // 616 rows into the large ones.
    assertThat(split(true).getFirst()).isBetween(2_605, 2_625);
  }

  @Test
  void versionsOfOneKeyStayTogether() {
    for (int version = 1; version < 50; version++) {
      put(Cf.WRITE, 1, version, 10);
    }
    assertThat(split(true)).isEmpty();
    put(Cf.WRITE, 2, 1, 10);
    assertThat(split(true)).containsExactly(2);
  }

  @Test
  void aRegionThatHoldsOnlyLocksSplits() {
    try (WriteBatch batch = engine.newWriteBatch()) {
      for (int i = 0; i < 100; i++) {
        batch.put(Cf.LOCK, DataKeys.of(key(i)), new byte[90]);
      }
      engine.write(batch, false);
    }
    RaftstoreConfig.Split bySize =
        RaftstoreConfig.defaults()
            .with("coprocessor.region-split-size", 6000)
            .with("coprocessor.region-max-size", 9000)
            .split();
    assertThat(SplitScan.run(engine, image, bySize, false).splitKeys()).containsExactly(key(60));
    assertThat(split(true)).containsExactly(50);
    assertThat(new SplitEstimate(engine, image, 2500, Long.MAX_VALUE).keys(10, 0.5)).hasSize(3);
  }
}
