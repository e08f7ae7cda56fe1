package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.client.pd.PdClient;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.SplitRegionRequest;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.pdpb.OperatorStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

/**
 * Makes regions of the parts that are about to come and spreads them over the stores, so that these
 * share the work, and no region has to split right after. Used by one thread.
 */
public final class RegionCuts {
  private static final int CUTS_AT_A_TIME = 64;
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final Cluster cluster;
  private final Keys keys;
  private final Clock clock = Clock.system();

  public RegionCuts(Cluster cluster, Keys keys) {
    this.cluster = cluster;
    this.keys = keys;
  }

  /**
   * @param bounds keys of clients at which regions are to begin
   */
  public void cut(List<ByteString> bounds) {
    TreeSet<byte[]> left = new TreeSet<>(Bytes.ORDER);
    bounds.forEach(bound -> left.add(keys.inRegion(bound.toByteArray())));
    left.remove(Bytes.EMPTY);
    List<Long> made = new ArrayList<>();
    long deadline = clock.monotonicNanos() + PATIENCE_NANOS;
    while (!left.isEmpty() && clock.monotonicNanos() < deadline) {
      for (RegionInfo region :
          PdClient.await(cluster.pd().scanRegions(left.first(), Bytes.EMPTY, 0))) {
        byte[] start = region.region().getStartKey().toByteArray();
        byte[] end = region.region().getEndKey().toByteArray();
        if (left.remove(start)) {
          made.add(region.region().getId());
        }
        List<byte[]> inside =
            left.stream()
                .filter(key -> Bytes.inRange(key, start, end))
                .limit(CUTS_AT_A_TIME)
                .toList();
        if (!inside.isEmpty()) {
          split(region, inside);
        }
      }
      clock.awaitMonotonic(clock.monotonicNanos() + PAUSE_NANOS);
    }
    scatter(made, deadline);
  }

  /** A refusal shows in the next look at the regions. */
  private void split(RegionInfo region, List<byte[]> inside) {
    Peer leader = region.leader();
    if (leader == null) {
      return;
    }
    SplitRegionRequest.Builder request =
        SplitRegionRequest.newBuilder().setContext(context(region, leader)).setIsRawKv(keys.raw());
    inside.forEach(key -> request.addSplitKeys(ByteString.copyFrom(keys.ofRegion(key))));
    Object unused = cluster.stores().split(request.build());
  }

  public static Context context(RegionInfo region, Peer leader) {
    return Context.newBuilder()
        .setRegionId(region.region().getId())
        .setRegionEpoch(region.region().getRegionEpoch())
        .setPeer(leader)
        .build();
  }

  private void scatter(List<Long> regions, long deadline) {
    if (regions.isEmpty() || cluster.members().size() < 2) {
      return;
    }
    Object unused = PdClient.await(cluster.pd().scatterRegions(regions, "rutile-restore"));
    for (long region : regions) {
      while (clock.monotonicNanos() < deadline
          && PdClient.await(cluster.pd().getOperator(region)).getStatus()
              == OperatorStatus.RUNNING) {
        clock.awaitMonotonic(clock.monotonicNanos() + PAUSE_NANOS);
      }
    }
  }
}
