package io.rutile.pd.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.metapb.RegionEpoch;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegionImageTest {
  private static final int KEYS = 40;

  private static String text(int key) {
    return key <= 0 || key >= KEYS ? "" : "k%02d".formatted(key);
  }

  private static RegionInfo region(long id, int start, int end, long version, long store) {
    Region meta =
        Region.newBuilder()
            .setId(id)
            .setStartKey(ByteString.copyFromUtf8(text(start)))
            .setEndKey(ByteString.copyFromUtf8(text(end)))
            .setRegionEpoch(RegionEpoch.newBuilder().setConfVer(1).setVersion(version))
            .addPeers(Peer.newBuilder().setId(id).setStoreId(store))
            .build();
    RegionFlow flow = RegionFlow.NONE.withSize(10, 100);
    return RegionInfo.ofMeta(meta, meta.getPeers(0)).withFlow(flow);
  }

  private record Span(int start, int end, long version, long store) {}

  /**
   * Compares with a model that keeps intervals in a plain map, and checks that lookups return only
   * reported regions.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void agreesWithAModel(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Map<Long, Span> model = new TreeMap<>();
    Set<Region> reported = new HashSet<>();
    RegionImage image = RegionImage.EMPTY;
    for (int step = 0; step < 3_000; step++) {
      long id = random.nextInt(1, 15);
      int start = random.nextInt(KEYS);
      int end = random.nextInt(start + 1, KEYS + 1);
      Span span = new Span(start, end, random.nextInt(1, 200), random.nextInt(1, 4));
      RegionInfo report = region(id, start, end, span.version, span.store);
      boolean accepted = accepts(model, id, span);
      assertThat(image.staleReason(report) == null)
          .as("seed %d step %d", seed, step)
          .isEqualTo(accepted);
      if (accepted) {
        model.values().removeIf(other -> overlap(other, span));
        model.remove(id);
        model.put(id, span);
        image = image.put(report);
        reported.add(report.meta());
      } else if (random.nextInt(20) == 0) {
        model.clear();
        image = RegionImage.EMPTY;
      }
      assertMatchesModel(image, model);
      assertLookupsReturnReportedRegions(image, reported);
    }
  }

  private static boolean overlap(Span a, Span b) {
    return a.start < b.end && b.start < a.end;
  }

  private static boolean accepts(Map<Long, Span> model, long id, Span span) {
    Span existing = model.get(id);
    boolean same = existing != null && existing.start == span.start && existing.end == span.end;
    if (!same
        && model.values().stream()
            .anyMatch(other -> overlap(other, span) && span.version < other.version)) {
      return false;
    }
    return existing == null || span.version >= existing.version;
  }

  private static void assertMatchesModel(RegionImage image, Map<Long, Span> model) {
    assertThat(image.size()).isEqualTo(model.size());
    assertThat(image.tree().size()).isEqualTo(model.size());
    assertThat(image.totalSizeMib()).isEqualTo(10L * model.size());
    for (int key = 0; key < KEYS; key++) {
      int currentKey = key;
      RegionInfo found = image.tree().find(text(key).getBytes(StandardCharsets.UTF_8));
      Long expected =
          model.entrySet().stream()
              .filter(e -> e.getValue().start <= currentKey && currentKey < e.getValue().end)
              .map(Map.Entry::getKey)
              .findFirst()
              .orElse(null);
      assertThat(found == null ? null : (Long) found.id()).isEqualTo(expected);
    }
    for (long store = 1; store <= 3; store++) {
      long storeId = store;
      assertThat(image.onStore(store).leaderCount())
          .isEqualTo((int) model.values().stream().filter(s -> s.store == storeId).count());
    }
    for (int rank = 0; rank < image.tree().size(); rank++) {
      assertThat(image.tree().rank(image.tree().at(rank).startKey())).isEqualTo(rank);
    }
  }

  private static byte[] key(int key) {
    return text(key).getBytes(StandardCharsets.UTF_8);
  }

  private static void assertLookupsReturnReportedRegions(RegionImage image, Set<Region> reported) {
    for (int key = 0; key < KEYS; key++) {
      RegionInfo found = image.find(key(key));
      RegionInfo previous = image.findPrevious(key(key));
      assertThat(found == null || (reported.contains(found.meta()) && found.contains(key(key))))
          .as("key %d is in %s", key, found)
          .isTrue();
      assertThat(previous == null || reported.contains(previous.meta())).isTrue();
    }
  }

  /** Tests two consecutive splits whose heartbeats arrive in any order. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void everyKeyHasARegionDuringSplit(long seed) {
    List<RegionInfo> reports =
        new ArrayList<>(
            List.of(
                region(1, 20, KEYS, 3, 1),
                region(2, 0, 10, 3, 1),
                region(3, 10, 20, 3, 1),
                region(3, 16, 20, 5, 1),
                region(4, 10, 13, 5, 1),
                region(5, 13, 16, 5, 1)));
    Collections.shuffle(reports, new Random(seed));
    RegionImage image = RegionImage.EMPTY.put(region(1, 0, KEYS, 1, 1));
    for (RegionInfo report : reports) {
      if (image.staleReason(report) == null) {
        image = image.put(report);
      }
      for (int key = 0; key < KEYS; key++) {
        assertThat(image.find(key(key))).as("key %d after %s", key, report).isNotNull();
      }
    }
    assertThat(image.isComplete()).isTrue();
    assertThat(image.remove(4).find(key(10))).as("no superseded region remains").isNull();
  }

  @Test
  void aSupersededRegionExpires() {
    RegionInfo whole = region(1, 0, KEYS, 1, 1);
    RegionImage image = RegionImage.EMPTY.put(whole).put(region(2, 10, 20, 2, 1));

    assertThat(image.expireSuperseded(SupersededRegions.NONE).find(key(25))).isSameAs(whole);
    assertThat(image.expireSuperseded(image.superseded()).find(key(25))).isNull();
  }

  @Test
  void anyHeartbeatReplacesAnInheritedRegionEntirely() {
    RegionInfo inherited = RegionInfo.inherited(region(1, 0, KEYS, 9, 1).meta(), null);
    RegionImage image = RegionImage.EMPTY.put(inherited);
    RegionInfo recreated = region(2, 10, 20, 1, 1);

    assertThat(image.isComplete()).isFalse();
    assertThat(image.staleReason(RegionInfo.inherited(recreated.meta(), null))).isNotNull();
    assertThat(image.staleReason(recreated)).isNull();
    assertThat(image.put(recreated).find(key(25))).isNull();
  }

  @Test
  void aBulkLoadEqualsOnePutPerRegion() {
    Random random = new Random(1);
    List<RegionInfo> regions = new ArrayList<>();
    for (int key = 0; key < KEYS; key++) {
      Region.Builder meta =
          region(random.nextLong(), key, key + 1, 2, 1 + key % 3).meta().toBuilder();
      meta.addPeersBuilder()
          .setStoreId(1 + key % 4)
          .setRole(PeerRole.Learner)
          .setIsWitness(key % 5 == 0);
      regions.add(RegionInfo.inherited(meta.build(), meta.getPeers(0)));
    }
    // Add one region from before a split, and one from after a merge.
    regions.add(RegionInfo.inherited(region(1, 5, 9, 1, 1).meta(), null));
    regions.add(RegionInfo.inherited(region(2, 20, 24, 3, 1).meta(), null));
    RegionImage expected = RegionImage.EMPTY;
    for (RegionInfo region : regions) {
      expected = expected.staleReason(region) == null ? expected.put(region) : expected;
    }

    for (int round = 0; round < 10; round++) {
      Collections.shuffle(regions, random);
      assertThat(contents(RegionImage.ofInherited(regions.stream()))).isEqualTo(contents(expected));
    }
  }

  private static List<Object> contents(RegionImage image) {
    List<Object> all = new ArrayList<>(image.tree().overlaps(key(0), key(KEYS)));
    image.byId().forEach((id, _) -> all.add(image.region(id)));
    image
        .byStore()
        .forEach((store, storeRegions) -> {
          all.add(List.of(store, storeRegions.leaderCount(), storeRegions.witnesses()));
          storeRegions.followers().forEach((id, _) -> all.add("follower " + id));
          storeRegions.learners().forEach((id, _) -> all.add("learner " + id));
        });
    return all;
  }

  @Test
  void neighborsMustBeAdjacent() {
    RegionImage image =
        RegionImage.EMPTY
            .put(region(1, 0, 10, 1, 1))
            .put(region(2, 10, 20, 1, 1))
            .put(region(3, 25, KEYS, 1, 1));
    RegionTree tree = image.tree();
    RegionInfo second = image.region(2);

    assertThat(tree.before(second).id()).isEqualTo(1);
    assertThat(tree.after(second)).as("a hole follows").isNull();
    assertThat(image.findPrevious(key(10)).id()).isEqualTo(1);
    assertThat(tree.scan(new byte[0], new byte[0], 0))
        .extracting(RegionInfo::id)
        .isEqualTo(List.of(1L, 2L, 3L));
  }
}
