package io.rutile.pd.sync;

import static org.assertj.core.api.Assertions.assertThat;

import io.rutile.base.bytes.Bytes;
import io.rutile.pd.PdHarness;
import io.rutile.pd.core.NoRegionStorage;
import io.rutile.pd.core.RegionFile;
import io.rutile.pd.core.RegionFlow;
import io.rutile.pd.core.RegionImage;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.pdpb.SyncRegionResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegionSyncTest {
  @TempDir private Path directory;

  private final RegionFeed feed = new RegionFeed();

  private static RegionInfo region(long id, int start, int end, long version, int leader) {
    Region meta =
        PdHarness.region(id, "k%06d".formatted(start), "k%06d".formatted(end), version, 1, 2, 3);
    return RegionInfo.ofMeta(meta, meta.getPeers(leader));
  }

  private static List<RegionInfo> all(RegionImage image) {
    return image.tree().overlaps(Bytes.EMPTY, Bytes.EMPTY);
  }

  private static List<Region> metas(RegionImage image) {
    return all(image).stream().map(RegionInfo::meta).toList();
  }

  private List<SyncRegionResponse> drain(RegionImage leader) {
    List<SyncRegionResponse> pages = new ArrayList<>();
    for (var page = feed.next(leader); page != null; page = feed.next(leader)) {
      pages.add(page);
    }
    return pages;
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aFollowerConvergesInMemoryAndOnDisk(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Path file = directory.resolve("region-meta");
    RegionImage leader = RegionImage.EMPTY;
    try (RegionReplica follower = new RegionReplica(new RegionFile(file))) {
      for (int version = 1; version <= 2_000; version++) {
        int start = random.nextInt(200);
        long id = random.nextInt(1, 60);
        leader =
            random.nextInt(10) == 0
                ? leader.remove(id)
                : leader.put(
                    region(id, start, start + random.nextInt(1, 9), version, random.nextInt(3)));
        if (random.nextInt(20) == 0) {
          drain(leader).forEach(follower::apply);
        }
      }
      drain(leader).forEach(follower::apply);

      RegionImage synced = follower.load();
      assertThat(metas(synced)).isEqualTo(metas(leader));
      assertThat(all(synced))
          .noneMatch(RegionInfo::isReported)
          .extracting(RegionInfo::leaderHint)
          .isEqualTo(all(leader).stream().map(RegionInfo::leader).toList());
    }
    try (RegionFile restarted = new RegionFile(file)) {
      assertThat(metas(restarted.load())).isEqualTo(metas(leader));
    }
  }

  @Test
  void sendsBoundedPagesAndThenOnlyChanges() {
    RegionImage leader = RegionImage.EMPTY;
    for (int i = 1; i <= 10_000; i++) {
      leader = leader.put(region(i, i, i + 1, 1, 0));
    }
    assertThat(drain(leader))
        .hasSizeGreaterThan(3)
        .allMatch(page -> page.getSerializedSize() < 2 * RegionFeed.PAGE_BYTES);

    leader = leader.put(region(7, 7, 8, 1, 0).withFlow(RegionFlow.NONE.withSize(96, 1)));
    assertThat(drain(leader)).as("statistics are not synced").isEmpty();

    RegionInfo transferred = region(8, 8, 9, 1, 2);
    assertThat(drain(leader.put(transferred)))
        .flatMap(SyncRegionResponse::getRegionLeadersList)
        .containsExactly(transferred.leader());
  }

  @Test
  void staleSyncDoesNotOverwriteFormerLeadersRegions() {
    RegionImage newer = RegionImage.EMPTY.put(region(1, 0, 5, 2, 0)).put(region(2, 5, 9, 2, 1));
    RegionReplica member = new RegionReplica(new NoRegionStorage());
    member.release(newer);

    drain(RegionImage.EMPTY.put(region(1, 0, 9, 1, 0))).forEach(member::apply);

    RegionImage loaded = member.load();
    assertThat(metas(loaded)).isEqualTo(metas(newer));
    assertThat(all(loaded)).allMatch(region -> region.leader() == null);
    assertThat(loaded.onStore(1).leaderCount()).isZero();
  }
}
