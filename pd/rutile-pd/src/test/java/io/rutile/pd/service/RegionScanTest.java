package io.rutile.pd.service;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.pd.PdHarness;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.KeyRange;
import java.util.List;
import org.junit.jupiter.api.Test;

class RegionScanTest {
  private static final RegionImage HALF_SPLIT =
      RegionImage.EMPTY.put(region(1, "", "", 1)).put(region(2, "", "m", 2));
  private static final RegionImage SPLIT = HALF_SPLIT.put(region(1, "m", "", 2));

  private static RegionInfo region(long id, String start, String end, long version) {
    Region meta = PdHarness.region(id, start, end, version, 1);
    return RegionInfo.ofMeta(meta, meta.getPeers(0));
  }

  private static KeyRange range(String start, String end) {
    return KeyRange.newBuilder()
        .setStartKey(ByteString.copyFromUtf8(start))
        .setEndKey(ByteString.copyFromUtf8(end))
        .build();
  }

  /** Scans the given images in order, one per attempt. Fails if the scan needs more attempts. */
  private static RegionScan scan(List<KeyRange> ranges, int limit, RegionImage... images) {
    return RegionScan.run(List.of(images).iterator()::next, ranges, limit);
  }

  @Test
  void waitsForTheRestOfASplit() {
    RegionScan scan = scan(List.of(range("", "")), 0, HALF_SPLIT, HALF_SPLIT, SPLIT);

    assertThat(scan.hole()).isNull();
    assertThat(scan.regions()).extracting(RegionInfo::id).containsExactly(2L, 1L);
  }

  @Test
  void doesNotWaitForOtherHolesOrBeyondItsLimit() {
    assertThat(scan(List.of(range("", "")), 0, SPLIT.remove(1)).hole()).isNotNull();
    assertThat(scan(List.of(range("", "")), 1, HALF_SPLIT).hole()).isNull();
  }

  @Test
  void countsARegionOnceWhenSeveralRangesFallIntoIt() {
    List<KeyRange> ranges = List.of(range("a", "b"), range("c", "d"), range("e", "x"));
    for (int limit : new int[] {0, 2}) {
      assertThat(scan(ranges, limit, SPLIT).regions())
          .extracting(RegionInfo::id)
          .containsExactly(2L, 1L);
    }
  }
}
