package io.rutile.client.internal.route;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.clock.Clock;
import io.rutile.base.error.RutileException;
import io.rutile.client.pd.RegionInfo;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.metapb.Peer;
import io.rutile.proto.metapb.Region;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Visits the leader of each region of a range in key order, for bulk and administrative calls. A
 * region that rejects the call may have split, merged or moved, so the rest of the range is looked
 * up again after a {@link Backoff#delay}.
 *
 * <p>Unlike the {@link Router}, it blocks, and waits only through its clock, so that a simulation
 * can run it. Keys are region bounds. Immutable.
 *
 * @param maxBackoff the total backoff without progress after which it gives up
 */
public record RegionWalk(RegionSource regions, Clock clock, Duration maxBackoff) {
  private static final int PAGE_REGIONS = 128;
  private static final long MAX_PAUSE_MILLIS = 500;

  /** PD's region map. */
  @FunctionalInterface
  public interface RegionSource {
    /** Returns up to {@code limit} regions of [start, end) in order. An empty end is unbounded. */
    List<RegionInfo> scan(byte[] start, byte[] end, int limit);
  }

  /**
   * A region and its intersection with the walked range.
   *
   * @param end the exclusive upper bound; empty if unbounded
   */
  public record Slice(Region region, Peer leader, ByteString start, ByteString end) {
    public Context context() {
      return Route.contextOf(region, leader);
    }
  }

  /** Processes one region. It must be idempotent. */
  @FunctionalInterface
  public interface Visitor {
    /** Returns the reason to retry the region, or empty on success. */
    Optional<String> visit(Slice slice);
  }

  /**
   * Visits each region of [start, end). An empty {@code end} means unbounded. Returns the reason
   * for giving up, or empty if the whole range was visited.
   */
  public Optional<String> run(byte[] start, byte[] end, Visitor visitor) {
    Deque<RegionInfo> page = new ArrayDeque<>();
    byte[] from = start;
    Duration totalBackoff = Duration.ZERO;
    for (int pauses = 0; ; ) {
      Optional<String> failure = visitNext(page, from, end, visitor);
      if (failure.isEmpty()) {
        from = page.remove().region().getEndKey().toByteArray();
        if (reachesEnd(from, end)) {
          return failure;
        }
        pauses = 0;
        totalBackoff = Duration.ZERO;
      } else if (totalBackoff.compareTo(maxBackoff) >= 0) {
        return failure;
      } else {
        long now = clock.monotonicNanos();
        Duration delay = Backoff.delay(pauses++, MAX_PAUSE_MILLIS, now);
        if (!clock.awaitMonotonic(now + delay.toNanos())) {
          return Optional.of("interrupted");
        }
        totalBackoff = totalBackoff.plus(delay);
        page.clear();
      }
    }
  }

  private Optional<String> visitNext(
      Deque<RegionInfo> page, byte[] from, byte[] end, Visitor visitor) {
    try {
      if (page.isEmpty()) {
        page.addAll(regions.scan(from, end, PAGE_REGIONS));
      }
      return visit(page.peek(), from, end, visitor);
    } catch (RutileException e) {
      if (!e.category().isTransient()) {
        throw e;
      }
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static Optional<String> visit(
      @Nullable RegionInfo info, byte[] from, byte[] end, Visitor visitor) {
    // Right after a split, PD's region map may have a hole. Skipping the hole would miss its keys.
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

  private static boolean reachesEnd(byte[] regionEnd, byte[] end) {
    return regionEnd.length == 0 || (end.length > 0 && Bytes.compare(regionEnd, end) >= 0);
  }

  /** Returns the regions that PD knows in a range. */
  public List<Region> list(byte[] start, byte[] end) {
    List<Region> found = new ArrayList<>();
    for (byte[] from = start; ; ) {
      List<RegionInfo> page = regions.scan(from, end, PAGE_REGIONS);
      page.forEach(info -> found.add(info.region()));
      from = page.isEmpty() ? Bytes.EMPTY : found.get(found.size() - 1).getEndKey().toByteArray();
      if (reachesEnd(from, end)) {
        return found;
      }
    }
  }
}
