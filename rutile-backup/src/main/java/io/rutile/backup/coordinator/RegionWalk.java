package io.rutile.backup.coordinator;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.error.RutileException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Visits the leader of each region of a range, in key order. When a region refuses, it may have
 * split, merged or moved, so the rest of the range is looked up again. Immutable.
 */
final class RegionWalk {
  private static final int PAGE_REGIONS = 128;
  private static final long FIRST_DELAY_MILLIS = 10;
  private static final long DELAY_MILLIS_MAX = 500;

  /** Total backoff without progress after which the walk gives up. */
  private static final long BACKOFF_MILLIS_MAX = 60_000;

  private final ClusterClient cluster;
  private final CoordinatorContext context;

  /**
   * A region and its share of the walked range.
   *
   * @param end empty for no bound
   */
  record Slice(Region region, Peer leader, ByteString start, ByteString end) {
    Context context() {
      return Context.newBuilder()
          .setRegionId(region.getId())
          .setRegionEpoch(region.getRegionEpoch())
          .setPeer(leader)
          .build();
    }
  }

  /** The work on one region. It must be idempotent. */
  @FunctionalInterface
  interface Visitor {
    /** Returns why it has to be retried; empty on success. */
    Optional<String> visit(Slice slice);
  }

  RegionWalk(ClusterClient cluster, CoordinatorContext context) {
    this.cluster = cluster;
    this.context = context;
  }

  /**
   * @param end encoded like {@code start}; empty for no bound
   * @return why the walk gave up; empty when the whole range is done
   */
  Optional<String> run(byte[] start, byte[] end, Visitor visitor) {
    Deque<RegionInfo> page = new ArrayDeque<>();
    byte[] from = start;
    long backoffMillis = 0;
    while (true) {
      Optional<String> refusal;
      try {
        if (page.isEmpty()) {
          page.addAll(cluster.scanRegions(from, end, PAGE_REGIONS));
        }
        refusal = visit(page.peek(), from, end, visitor);
      } catch (RutileException e) {
        refusal = Optional.of(StoreErrors.transientMessage(e));
      }
      if (refusal.isEmpty()) {
        from = page.remove().region().getEndKey().toByteArray();
        if (isPast(from, end)) {
          return refusal;
        }
        backoffMillis = 0;
      } else if (backoffMillis >= BACKOFF_MILLIS_MAX) {
        return refusal;
      } else {
        long delayMillis = Math.clamp(backoffMillis, FIRST_DELAY_MILLIS, DELAY_MILLIS_MAX);
        context.sleep(Duration.ofMillis(delayMillis));
        backoffMillis += delayMillis;
        page.clear();
      }
    }
  }

  private static Optional<String> visit(
      @Nullable RegionInfo info, byte[] from, byte[] end, Visitor visitor) {
    // Right after a split, PD's map may have a hole. Skipping it would lose its keys.
    if (info == null || !contains(info.region(), from)) {
      return Optional.of("PD has no region for key [" + Bytes.hex(from) + "]");
    }
    Peer leader = info.leader();
    if (leader == null) {
      return Optional.of("region " + info.region().getId() + " has no leader");
    }
    byte[] to = Bytes.smallerEnd(info.region().getEndKey().toByteArray(), end);
    return visitor.visit(
        new Slice(info.region(), leader, ByteString.copyFrom(from), ByteString.copyFrom(to)));
  }

  private static boolean contains(Region region, byte[] key) {
    return Bytes.inRange(key, region.getStartKey().toByteArray(), region.getEndKey().toByteArray());
  }

  private static boolean isPast(byte[] regionEnd, byte[] end) {
    return regionEnd.length == 0 || (end.length > 0 && Bytes.compare(regionEnd, end) >= 0);
  }

  /** The number of regions that PD knows in a range. */
  long count(byte[] start, byte[] end) {
    long count = 0;
    for (byte[] from = start; ; ) {
      List<RegionInfo> page = cluster.scanRegions(from, end, PAGE_REGIONS);
      count += page.size();
      from = page.isEmpty() ? Bytes.EMPTY : page.getLast().region().getEndKey().toByteArray();
      if (isPast(from, end)) {
        return count;
      }
    }
  }
}
