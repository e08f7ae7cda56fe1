package io.rutile.store.region;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.store.settings.RaftstoreConfig;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SplitKeyChoiceTest {
  private static final RaftstoreConfig.LoadSplit CONFIG = RaftstoreConfig.defaults().split().load();

  private static byte[] key(int number) {
    return "%04d".formatted(number).getBytes(StandardCharsets.UTF_8);
  }

  private static int chooseSplitKey(List<ReadRange> reads) {
    byte[] key = SplitKeyChoice.choose(reads, CONFIG);
    return key == null ? -1 : Integer.parseInt(new String(key, StandardCharsets.UTF_8));
  }

  private static ReadRange get(int number) {
    return ReadRange.point(key(number));
  }

  @Test
  void uniformReadsAreSplitNearTheMiddle() {
    SplittableRandom random = new SplittableRandom(1);
    List<ReadRange> reads = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      reads.add(get(random.nextInt(1_000)));
    }
    assertThat(chooseSplitKey(reads)).isBetween(400, 600);
  }

  @Test
  void theSplitKeyFollowsSkewedReads() {
    SplittableRandom random = new SplittableRandom(2);
    List<ReadRange> reads = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      reads.add(get(i % 10 == 0 ? random.nextInt(9_000) : 9_000 + random.nextInt(1_000)));
    }
    assertThat(chooseSplitKey(reads)).isBetween(9_300, 9_700);
  }

  @Test
  void readsOfOneKeyCauseNoSplit() {
    List<ReadRange> reads = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      reads.add(get(5));
    }
    assertThat(chooseSplitKey(reads)).isEqualTo(-1);
  }

  @Test
  void scansThatSpanEveryCandidateCauseNoSplit() {
    List<ReadRange> reads = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      reads.add(new ReadRange(key(i % 5), key(50), key(99), 100));
    }
    assertThat(chooseSplitKey(reads)).isEqualTo(-1);
  }

  @Test
  void splitKeyFallsBetweenShortScans() {
    List<ReadRange> reads = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      int from = i % 10 * 100;
      reads.add(new ReadRange(key(from), key(from + 50), key(from + 99), 100));
    }
    assertThat(chooseSplitKey(reads)).isEqualTo(500);
  }

  @Test
  void tooFewSamplesCauseNoSplit() {
    List<ReadRange> reads = new ArrayList<>();
    for (int i = 0; i < CONFIG.sampleThreshold() - 1; i++) {
      reads.add(get(i));
    }
    assertThat(chooseSplitKey(reads)).isEqualTo(-1);
    reads.add(get(99));
    assertThat(chooseSplitKey(reads)).isPositive();
  }
}
