package io.rutile.pd.heat;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.clock.ManualClock;
import io.rutile.pd.config.PdConfig;
import io.rutile.pd.core.ClusterImage;
import io.rutile.pd.core.LongTree;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.QueryStats;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HeatHistoryTest {
  private static final int REGIONS = 2000;
  private static final int BUSY_REGION = 1234;

  private final ManualClock clock = new ManualClock(1_800_000_000_000L);
  private ClusterImage image = regions(i -> i == BUSY_REGION ? 60_000_000 : 60);

  private interface WrittenBytes {
    long ofRegion(int region);
  }

  private static ClusterImage regions(WrittenBytes bytes) {
    return regions(REGIONS, bytes);
  }

  private static ClusterImage regions(int count, WrittenBytes bytes) {
    RegionImage regions = RegionImage.EMPTY;
    for (int i = 0; i < count; i++) {
      Region meta =
          Region.newBuilder()
              .setId(i + 1)
              .setStartKey(i == 0 ? ByteString.EMPTY : key(i))
              .setEndKey(i == count - 1 ? ByteString.EMPTY : key(i + 1))
              .build();
      RegionFlow flow =
          new RegionFlow(
              bytes.ofRegion(i),
              0,
              0,
              0,
              1,
              1,
              true,
              0,
              0,
              0,
              60,
              QueryStats.getDefaultInstance(),
              null);
      regions = regions.put(RegionInfo.ofMeta(meta, null).withFlow(flow));
    }
    return new ClusterImage(PdConfig.DEFAULT, LongTree.empty(), regions, 0);
  }

  private static ByteString key(int region) {
    return ByteString.copyFromUtf8("k" + (10_000 + region));
  }

  @Test
  void aBusyRegionKeepsItsOwnRowAndNoTrafficIsLost() {
    HeatHistory history = new HeatHistory(clock, () -> image);
    HeatMap map = history.map(Traffic.WRITTEN_BYTES, 0);
    assertThat(map.startKeys().size()).isBetween(50, 192);
    long[] values = map.values().getFirst();
    int busiest =
        IntStream.range(0, values.length).reduce(0, (a, b) -> values[b] > values[a] ? b : a);
    assertThat(text(map.startKeys().get(busiest))).isEqualTo("k" + (10_000 + BUSY_REGION));
    assertThat(text(map.startKeys().get(busiest + 1))).isEqualTo("k" + (10_001 + BUSY_REGION));
    assertThat(values[busiest]).isEqualTo(1_000_000);
    assertThat(Arrays.stream(values).sum()).isBetween(1_001_000L, 1_003_000L);
  }

  @Test
  void samplesEachMinuteAndDownsamplesOlderColumns() {
    HeatHistory history = new HeatHistory(clock, () -> image);
    image = regions(5, i -> i == 3 ? 6_000_000 : 0);
    int minutes = 3 * 24 * 60;
    for (int i = 0; i < minutes; i++) {
      clock.advanceMillis(60_000);
      history.tick();
      history.tick();
    }
    HeatMap all = history.map(Traffic.WRITTEN_BYTES, 0);
    assertThat(all.endMillis()).hasSizeBetween(300, 373).isSorted();
    assertThat(all.values())
        .allSatisfy(column -> assertThat(Arrays.stream(column).sum()).isBetween(99_000L, 101_000L));
    long hourAgo = clock.wallMillis() - Duration.ofMinutes(60).toMillis();
    assertThat(history.map(Traffic.READ_BYTES, hourAgo).endMillis()).hasSize(62);
  }

  @Test
  void theValueOfASplitRangeIsDividedEvenly() {
    KeyAxis before = new KeyAxis(keys("", "m"));
    KeyAxis after = new KeyAxis(keys("", "c", "m", "t", "x"));
    assertThat(before.project(new double[] {10, 9}, after)).containsExactly(5, 5, 3, 3, 3);
    assertThat(after.project(new double[] {5, 5, 3, 3, 3}, before)).containsExactly(10, 9);
    assertThat(KeyAxis.union(List.of(before, after)).size()).isEqualTo(5);
  }

  private static List<byte[]> keys(String... keys) {
    return Arrays.stream(keys).map(key -> key.getBytes(StandardCharsets.UTF_8)).toList();
  }

  private static String text(byte[] key) {
    return new String(key, StandardCharsets.UTF_8);
  }
}
