package io.rutile.verify.cluster;

import com.google.protobuf.ByteString;
import io.rutile.base.text.Texts;
import io.rutile.pd.core.RegionInfo;
import io.rutile.proto.kvrpcpb.RawPutRequest;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.PeerRole;
import io.rutile.proto.metapb.Region;
import io.rutile.store.RegionStatus;
import io.rutile.store.testing.SimCluster;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BinaryOperator;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks availability by writing across the key space during faults. A region must serve again if a
 * majority of its voters is healthy. It must also serve again if it has served since the last store
 * went down, because it can then have lost its quorum only through a conf change.
 */
final class AvailabilityChecker {
  static final long MAX_OUTAGE_NANOS = 60 * SimWorld.SECOND;

  private static final List<String> KEYS = List.of("a-probe", "i-probe", "q-probe", "y-probe");
  private static final Comparator<Region> BY_EPOCH =
      Comparator.<Region>comparingLong(region -> region.getRegionEpoch().getVersion())
          .thenComparingLong(region -> region.getRegionEpoch().getConfVer());

  private final SimWorld world;
  private final SimCluster cluster;

  /** For each probe key, the newest version of its region that any store has applied. */
  private final Map<String, Region> regions = new HashMap<>();

  private long crashes;

  AvailabilityChecker(SimWorld world) {
    this.world = world;
    this.cluster = world.cluster;
  }

  void start(long untilNanos) {
    KEYS.forEach(key -> world.start(key, self -> watch(self, key, untilNanos)));
  }

  void beforeCrash() {
    KEYS.forEach(this::regionOf);
    crashes++;
  }

  private void watch(Fiber self, String key, long untilNanos) {
    long outageStartNanos = world.now();
    boolean hasServed = false;
    while (world.now() < untilNanos) {
      long crashesBefore = crashes;
      boolean served = write(self, key);
      self.sleep(SimWorld.SECOND);
      Region region = regionOf(key);
      hasServed =
          crashes == crashesBefore && (hasServed || (served && hasQuorum(region, cluster::isUp)));
      if (served
          || crashes != crashesBefore
          || !(hasServed || hasQuorum(region, this::isHealthy))) {
        outageStartNanos = world.now();
      } else if (world.now() - outageStartNanos > MAX_OUTAGE_NANOS) {
        throw new ClusterViolation(
            Texts.format(
                "%s: %s; running stores: %s",
                hasQuorum(region, cluster::isUp)
                    ? "a region with a majority does not serve"
                    : "a membership change took a region's quorum",
                region.toString().replaceAll("\\s+", " "),
                IntStream.range(0, cluster.size())
                    .filter(cluster::isUp)
                    .mapToObj(cluster::storeId)
                    .toList()));
      }
    }
  }

  private boolean write(Fiber self, String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    RawPutRequest.Builder put = RawPutRequest.newBuilder().setKey(bytes).setValue(bytes);
    return world.callOnce(
            self,
            bytes.toByteArray(),
            (storage, context) -> storage.raw().put(put.setContext(context).build()),
            response -> response.hasRegionError() ? response.getRegionError() : null)
        != null;
  }

  private boolean isHealthy(int store) {
    return cluster.isUp(store) && cluster.data(store).integrity().files().isEmpty();
  }

  private Region regionOf(String key) {
    byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
    IntStream.range(0, cluster.size())
        .filter(cluster::isUp)
        .boxed()
        .flatMap(store -> cluster.store(store).regions().stream())
        .map(RegionStatus::region)
        .filter(region -> RegionInfo.ofMeta(region, Peer.getDefaultInstance()).contains(bytes))
        .forEach(region -> regions.merge(key, region, BinaryOperator.maxBy(BY_EPOCH)));
    return Objects.requireNonNull(regions.get(key));
  }

  /**
   * Whether the matching stores hold a majority of the voters, in both halves of a joint
   * configuration.
   */
  boolean hasQuorum(Region region, IntPredicate stores) {
    return Stream.of(PeerRole.IncomingVoter, PeerRole.DemotingVoter)
        .allMatch(half -> {
          List<Long> voters =
              region.getPeersList().stream()
                  .filter(peer -> peer.getRole() == PeerRole.Voter || peer.getRole() == half)
                  .map(Peer::getStoreId)
                  .toList();
          long present =
              voters.stream()
                  .filter(id ->
                      cluster.storeId(cluster.indexOf(id)) == id
                          && stores.test(cluster.indexOf(id)))
                  .count();
          return 2 * present > voters.size();
        });
  }
}
