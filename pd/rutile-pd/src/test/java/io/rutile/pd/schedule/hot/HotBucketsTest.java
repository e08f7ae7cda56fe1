package io.rutile.pd.schedule.hot;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.metapb.Buckets;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class HotBucketsTest {
  private final HotBuckets buckets = new HotBuckets();

  /** Bounds are letters, or {@code -} for the empty key. An x in {@code hot} marks a hot bucket. */
  private void report(long region, String bounds, String hot) {
    Buckets.Builder report = Buckets.newBuilder().setRegionId(region).setPeriodInMs(1000);
    for (String bound : bounds.split("")) {
      report.addKeys(ByteString.copyFromUtf8(bound.equals("-") ? "" : bound));
    }
    for (char bucket : hot.toCharArray()) {
      report.getStatsBuilder().addReadKeys(bucket == 'x' ? 129 : 128);
    }
    buckets.report(report.build());
  }

  private String degrees(long region) {
    return buckets
        .withMinDegree(Integer.MIN_VALUE, List.of(region))
        .getOrDefault(region, List.of())
        .stream()
        .map(bucket -> text(bucket.startKey()) + text(bucket.endKey()) + bucket.degree())
        .collect(Collectors.joining(" "));
  }

  private static String text(byte[] key) {
    return key.length == 0 ? "-" : new String(key, StandardCharsets.UTF_8);
  }

  @Test
  void hotDegreeRisesAndFallsWithReports() {
    report(1, "-m-", "x.");
    report(1, "-m-", "x.");
    assertThat(degrees(1)).isEqualTo("-m2 m--2");
    report(1, "-m-", ".x");
    assertThat(degrees(1)).isEqualTo("-m1 m--1");
    assertThat(buckets.withMinDegree(1, List.of())).containsOnlyKeys(1L);
    assertThat(buckets.withMinDegree(2, List.of())).isEmpty();
  }

  @Test
  void hotDegreeIsBounded() {
    for (int i = 0; i < 30; i++) {
      report(1, "am-", "x.");
    }
    assertThat(degrees(1)).isEqualTo("am20 m--20");
  }

  @Test
  void newBucketsInheritFromTheOldOnesThatTheyOverlap() {
    report(1, "adgk", "xx.");
    report(1, "adgk", "x..");
    assertThat(degrees(1)).isEqualTo("ad2 dg0 gk-2");
    report(1, "aek", "..");
    assertThat(degrees(1)).isEqualTo("ae1 ek-3");
  }

  @Test
  void degreesSurviveASplit() {
    report(1, "agz", "xx");
    report(1, "agz", "xx");
    report(2, "am", "x");
    assertThat(degrees(2)).isEqualTo("am3");
    assertThat(degrees(1)).as("until it reports its new bounds").isEmpty();
    report(1, "mz", "x");
    assertThat(degrees(1)).isEqualTo("mz3");
    assertThat(degrees(2)).isEqualTo("am3");
  }

  @Test
  void ignoresInvalidBounds() {
    report(1, "za", "x");
    report(1, "a", "");
    report(1, "a-z", "xx");
    assertThat(degrees(1)).isEmpty();
  }
}
