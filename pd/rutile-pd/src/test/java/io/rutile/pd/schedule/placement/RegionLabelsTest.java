package io.rutile.pd.schedule.placement;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.testing.Seeds;
import io.rutile.pd.core.RegionInfo;
import io.rutile.pd.schedule.placement.RegionLabelRule.Label;
import io.rutile.proto.metapb.Region;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class RegionLabelsTest {
  @Seeds(20)
  void aRegionHasTheLabelsOfTheRulesThatCoverIt(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<RegionLabelRule> rules = new ArrayList<>();
    for (int i = random.nextInt(30); i > 0; i--) {
      List<KeyRange> ranges = new ArrayList<>();
      for (int j = random.nextInt(3); j >= 0; j--) {
        int start = random.nextInt(40);
        int end = random.nextInt(8) == 0 ? 0 : start + 1 + random.nextInt(10);
        ranges.add(new KeyRange(key(start), key(end)));
      }
      Label label = Label.of("k" + random.nextInt(8), "v" + i);
      rules.addFirst(new RegionLabelRule("r" + i, i, List.of(label), ranges));
    }
    RegionLabels labels = new RegionLabels(rules);
    for (int i = 0; i < 55; i++) {
      byte[] key = key(i);
      Map<String, String> expected = new HashMap<>();
      for (RegionLabelRule rule : rules) {
        if (rule.ranges().stream().anyMatch(r -> Bytes.inRange(key, r.start(), r.end()))) {
          rule.labels().forEach(label -> expected.put(label.key(), label.value()));
        }
      }
      assertThat(labels.of(region(i, i + 1))).isEqualTo(expected);
    }
  }

  /** A label map for each segment would hold 2.5 billion entries. */
  @Test
  void nestedRulesTakeLinearMemory() {
    int count = 50_000;
    List<RegionLabelRule> rules = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      KeyRange range = new KeyRange(key(i), key(2 * count + 1 - i));
      rules.add(new RegionLabelRule("r" + i, 0, List.of(Label.of("k" + i, "v")), List.of(range)));
    }
    RegionLabels labels = new RegionLabels(rules);
    assertThat(labels.of(region(count, count + 1))).hasSize(count);
    assertThat(labels.of(region(1, 2))).containsOnlyKeys("k1");
    assertThat(labels.of(region(1, 3))).isEmpty();
  }

  @Test
  void aRuleForAllKeysDeniesUnlessALaterOneOverridesIt() {
    RegionLabelRule deny = schedule(0, RegionLabels.DENY, new KeyRange(key(0), key(0)));
    RegionLabelRule allow = schedule(1, "allow", new KeyRange(key(1), key(2)));
    assertThat(new RegionLabels(List.of(deny)).denies(region(1, 2), RegionLabels.SCHEDULE))
        .isTrue();
    assertThat(new RegionLabels(List.of(allow, deny)).denies(region(1, 2), RegionLabels.SCHEDULE))
        .isFalse();
  }

  private static RegionLabelRule schedule(int index, String value, KeyRange range) {
    Label label = Label.of(RegionLabels.SCHEDULE, value);
    return new RegionLabelRule(value, index, List.of(label), List.of(range));
  }

  private static RegionInfo region(int start, int end) {
    return RegionInfo.ofMeta(
        Region.newBuilder()
            .setId(1)
            .setStartKey(ByteString.copyFrom(key(start)))
            .setEndKey(ByteString.copyFrom(key(end)))
            .build(),
        null);
  }

  private static byte[] key(int number) {
    return number == 0 ? Bytes.EMPTY : ByteBuffer.allocate(4).putInt(number).array();
  }
}
