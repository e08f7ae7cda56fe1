package io.rutile.verify.swarm;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.KeyCodec;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.metapb.Region;
import io.rutile.verify.workload.Keys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** Asks for splits, merges, leader transfers and replica moves. Owned by: one client thread. */
final class RegionChurn {
  private static final List<String> SPLIT_NAMES =
      List.of("bank", "large", "list", "raw", "register", "short");

  private final Testbed bed;
  private final SplittableRandom random;

  RegionChurn(Testbed bed) {
    this.bed = bed;
    this.random = new SplittableRandom(bed.plan().seed());
  }

  void step() {
    List<RegionInfo> regions = bed.regions();
    if (regions.isEmpty()) {
      return;
    }
    int index = random.nextInt(regions.size());
    Region region = regions.get(index).region();
    long store = region.getPeers(random.nextInt(region.getPeersCount())).getStoreId();
    switch (random.nextInt(5)) {
      case 0 -> {
        byte[] key =
            Keys.key(SPLIT_NAMES.get(random.nextInt(SPLIT_NAMES.size())), random.nextInt(16));
        split(bed, KeyCodec.encode(key));
      }
      case 1, 2 -> {
        if (index > 0
            && Keys.SPLITS.stream()
                .noneMatch(border -> startsAt(region, KeyCodec.encode(border)))) {
          List<Long> pair =
              new ArrayList<>(List.of(region.getId(), regions.get(index - 1).region().getId()));
          Collections.shuffle(pair, random);
          bed.admin()
              .addOperator(
                  Map.of(
                      "name",
                      "merge-region",
                      "source_region_id",
                      pair.getFirst(),
                      "target_region_id",
                      pair.getLast()));
        }
      }
      case 3 ->
          bed.admin()
              .addOperator(
                  Map.of(
                      "name",
                      "transfer-leader",
                      "region_id",
                      region.getId(),
                      "to_store_id",
                      store));
      default ->
          bed.admin().sparesFor(region).stream()
              .findFirst()
              .ifPresent(spare -> bed.admin().movePeer(region, store, spare));
    }
  }

  /** Returns whether the split is done. */
  static boolean split(Testbed bed, byte[] key) {
    Testbed.attempt(() -> bed.connections().split(key));
    return bed.regionOf(key).filter(info -> startsAt(info.region(), key)).isPresent();
  }

  private static boolean startsAt(Region region, byte[] key) {
    return region.getStartKey().equals(ByteString.copyFrom(key));
  }
}
