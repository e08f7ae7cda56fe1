package io.rutile.verify.swarm;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.client.Bytes;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.proto.tikvpb.TikvGrpc;
import io.rutile.verify.cluster.ProcessTables;
import io.rutile.verify.workload.Keys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Requests random splits, merges, leader transfers and replica moves. Owned by: one thread. */
final class RegionChurn {
  enum Change {
    SPLIT,
    MERGE,
    TRANSFER,
    MOVE,
    /** Picks a new random set of voters, in one step if joint consensus is enabled. */
    RECONFIGURE
  }

  private static final List<Change> MIX =
      List.of(
          Change.SPLIT,
          Change.MERGE,
          Change.MERGE,
          Change.TRANSFER,
          Change.MOVE,
          Change.RECONFIGURE);

  private final Testbed bed;
  private final List<ByteString> splitKeys;
  private final SplittableRandom random;

  /**
   * @param splitKeys the candidate split keys, as they appear in requests
   */
  RegionChurn(Testbed bed, List<ByteString> splitKeys, SplittableRandom random) {
    this.bed = bed;
    this.splitKeys = splitKeys;
    this.random = random;
  }

  /** Returns an instance that splits among the keys of the workloads. */
  static RegionChurn ofWorkloads(Testbed bed) {
    List<ByteString> keys = new ArrayList<>();
    for (int i = 0; i < 16; i++) {
      for (String name : List.of("raw", "register")) {
        keys.add(bed.api().requestKey(true, Bytes.of(Keys.key(name, i))));
      }
      for (String name : List.of("bank", "large", "list", "short")) {
        keys.add(bed.api().requestKey(false, Bytes.of(Keys.key(name, i))));
      }
      keys.add(bed.api().requestKey(false, AgedRows.KEYS.get(2 * i)));
    }
    return new RegionChurn(bed, keys, new SplittableRandom(bed.plan().seed()));
  }

  /**
   * The request keys at the borders between the {@linkplain Testbed#RANGES ranges}. API V2 has
   * separate borders for raw and transactional keys.
   */
  static List<ByteString> boundaries(Plan plan) {
    Stream<ByteString> ranges =
        plan.loads().stream()
            .filter(load -> load.isRaw() || load.isTransactional())
            .flatMap(load ->
                Keys.SPLITS.stream()
                    .map(key -> plan.api().requestKey(load.isRaw(), Bytes.of(key))));
    return Stream.concat(
            ranges,
            plan.loads().contains(Plan.Load.TABLES)
                ? ProcessTables.BOUNDARIES.stream()
                : Stream.empty())
        .distinct()
        .toList();
  }

  void step() {
    request(pick(MIX));
  }

  /**
   * Requests a change to a region that holds a split key, and returns whether the change has begun.
   * Does not wait for it to finish.
   */
  boolean request(Change change) {
    ByteString key = pick(splitKeys);
    List<RegionInfo> regions = bed.regions();
    Optional<RegionInfo> found =
        regions.stream().filter(info -> Testbed.contains(info.region(), bound(key))).findFirst();
    if (found.isEmpty()) {
      return false;
    }
    Region region = found.get().region();
    int index = regions.indexOf(found.get());
    long store = pick(region.getPeersList()).getStoreId();
    return switch (change) {
      case SPLIT -> beginSplit(bed, found.get(), key);
      case MERGE -> index > 0 && merge(regions.get(index - 1).region(), region);
      case TRANSFER ->
          bed.admin()
              .addOperator(
                  Map.of(
                      "name",
                      "transfer-leader",
                      "region_id",
                      region.getId(),
                      "to_store_id",
                      store));
      case MOVE ->
          bed.admin().spareStoresFor(region).stream()
              .anyMatch(spare -> bed.admin().movePeer(region, store, spare));
      case RECONFIGURE -> reconfigure(region);
    };
  }

  /** Moves the region's voters to random stores. PD then adds the learners back. */
  private boolean reconfigure(Region region) {
    List<Long> stores =
        new ArrayList<>(
            bed.admin()
                .idsOf(bed.cluster().memberStores().stream().filter(Server::isAlive).toList()));
    Collections.shuffle(stores, random);
    int voters = bed.plan().topology().voters();
    return stores.size() >= voters
        && bed.admin()
            .addOperator(
                Map.of(
                    "name",
                    "transfer-region",
                    "region_id",
                    region.getId(),
                    "to_store_ids",
                    stores.subList(0, voters)));
  }

  private boolean merge(Region left, Region right) {
    if (boundaries(bed.plan()).stream().anyMatch(boundary -> startsAt(right, boundary))) {
      return false;
    }
    List<Long> pair = new ArrayList<>(List.of(left.getId(), right.getId()));
    Collections.shuffle(pair, random);
    return bed.admin()
        .addOperator(
            Map.of(
                "name",
                "merge-region",
                "source_region_id",
                pair.getFirst(),
                "target_region_id",
                pair.getLast()));
  }

  /**
   * Returns whether regions start at all these request keys, and asks for the splits that are
   * missing.
   */
  static boolean split(Testbed bed, List<ByteString> keys) {
    List<RegionInfo> regions = bed.regions();
    List<ByteString> missing =
        keys.stream()
            .filter(key -> regions.stream().noneMatch(info -> startsAt(info.region(), key)))
            .toList();
    for (RegionInfo info : regions) {
      missing.stream()
          .filter(key -> Testbed.contains(info.region(), bound(key)))
          .findFirst()
          .ifPresent(key -> beginSplit(bed, info, key));
    }
    return missing.isEmpty();
  }

  private static boolean beginSplit(Testbed bed, RegionInfo info, ByteString key) {
    return info.leader() != null
        && !startsAt(info.region(), key)
        && Testbed.attempt(() -> {
          var _ =
              TikvGrpc.newFutureStub(bed.channel(info.leader()))
                  .withDeadlineAfter(10, TimeUnit.SECONDS)
                  .splitRegion(
                      SplitRegionRequest.newBuilder()
                          .setContext(bed.api().context(info.region(), info.leader()))
                          .addSplitKeys(key)
                          .build());
        });
  }

  /**
   * Encodes a key as a region boundary. Raw keys are encoded too, since raw and transactional keys
   * share regions in API V1.
   */
  private static byte[] bound(ByteString key) {
    return KeyCodec.encode(key.toByteArray());
  }

  private static boolean startsAt(Region region, ByteString key) {
    return region.getStartKey().equals(ByteString.copyFrom(bound(key)));
  }

  private <T> T pick(List<T> options) {
    return options.get(random.nextInt(options.size()));
  }
}
