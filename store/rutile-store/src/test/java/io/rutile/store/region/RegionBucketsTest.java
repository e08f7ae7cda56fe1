package io.rutile.store.region;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.proto.metapb.BucketStats;
import io.rutile.proto.metapb.Buckets;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How reads and writes are attributed to buckets. */
class RegionBucketsTest {
  private static byte[] key(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static List<byte[]> bounds(String... keys) {
    return Stream.of(keys).map(RegionBucketsTest::key).toList();
  }

  private final RegionBuckets buckets = new RegionBuckets(3, 77, bounds("b", "d", "f", ""));

  @Test
  void keysFallIntoTheBucketThatBeginsAtOrBeforeThem() {
    assertThat(buckets.indexOf(key("b"), 0)).isZero();
    assertThat(buckets.indexOf(key("czz"), 0)).isZero();
    assertThat(buckets.indexOf(key("d"), 0)).isEqualTo(1);
    assertThat(buckets.indexOf(key("zf"), 1)).isEqualTo(2);
    assertThat(buckets.indexOf(key("zzz"), 0)).isEqualTo(2);
    assertThat(buckets.indexOf(key("a"), 0)).as("outside").isZero();
  }

  @Test
  void aReportCoversTheLoadSinceTheLastOne() {
    buckets.onRead(key("c"), key("c"), 2, 5, 50);
    buckets.onRead(key("e"), key(""), 1, 10, 100);
    buckets.onRead(key("c"), key("e"), 1, 4, 40);
    buckets.onWritten(key("zf1"), 30);
    buckets.onWritten(key("zb"), 7);
    buckets.onWritten(key("zb"), 8);

    Buckets report = buckets.takeReport(9, 1_000);
    BucketStats stats = report.getStats();
    assertThat(report.getRegionId()).isEqualTo(9);
    assertThat(report.getVersion()).isEqualTo(77);
    assertThat(report.getPeriodInMs()).isEqualTo(1_000);
    assertThat(report.getKeysList().stream().map(bound -> bound.toStringUtf8()))
        .containsExactly("b", "d", "f", "");
    assertThat(stats.getReadQpsList()).containsExactly(3L, 1L, 0L);
    assertThat(stats.getReadKeysList()).containsExactly(7L, 7L, 5L);
    assertThat(stats.getReadBytesList()).containsExactly(70L, 70L, 50L);
    assertThat(stats.getWriteKeysList()).containsExactly(2L, 0L, 1L);
    assertThat(stats.getWriteQpsList()).isEqualTo(stats.getWriteKeysList());
    assertThat(stats.getWriteBytesList()).containsExactly(15L, 0L, 30L);

    BucketStats next = buckets.takeReport(9, 1_000).getStats();
    assertThat(next.getReadBytesList()).containsExactly(0L, 0L, 0L);
    assertThat(next.getWriteBytesList()).containsExactly(0L, 0L, 0L);
  }

  @Test
  void boundsAreCompared() {
    assertThat(buckets.hasSameBounds(bounds("b", "d", "f", ""))).isTrue();
    assertThat(buckets.hasSameBounds(bounds("b", "d", ""))).isFalse();
  }
}
