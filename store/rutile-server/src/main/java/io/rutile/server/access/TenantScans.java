package io.rutile.server.access;

import com.google.protobuf.ByteString;
import io.rutile.base.bytes.Bytes;
import io.rutile.base.bytes.KeyRange;
import io.rutile.base.codec.storage.KeyCodec;
import io.rutile.proto.kvrpcpb.APIVersion;
import io.rutile.proto.kvrpcpb.Context;
import io.rutile.proto.kvrpcpb.RawScanRequest;
import io.rutile.proto.kvrpcpb.ScanLockRequest;
import io.rutile.proto.kvrpcpb.ScanRequest;
import io.rutile.proto.metapb.Region;
import io.rutile.rpc.access.Caller;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;

/**
 * Narrows a tenant's scans to its readable keys.
 *
 * <p>Rejecting every scan that extends beyond those keys would break ordinary programs, which scan
 * from a prefix with no upper bound. The client of such a program continues through the remaining
 * regions, starting each request at a region boundary. Those requests return nothing. Any other
 * scan that has no readable key is rejected.
 */
final class TenantScans {

  private final LongFunction<Optional<Region>> regions;

  /** A scan's start and end keys in request order: a reverse scan starts at its upper bound. */
  private record Bounds(ByteString start, ByteString end, boolean reverse) {
    static Bounds of(KeyRange range, boolean reverse) {
      ByteString lower = ByteString.copyFrom(range.start());
      ByteString upper = ByteString.copyFrom(range.end());
      return reverse ? new Bounds(upper, lower, true) : new Bounds(lower, upper, false);
    }

    KeyRange range() {
      return reverse
          ? new KeyRange(end.toByteArray(), start.toByteArray())
          : new KeyRange(start.toByteArray(), end.toByteArray());
    }
  }

  TenantScans(LongFunction<Optional<Region>> regions) {
    this.regions = regions;
  }

  ScanRequest confine(Caller tenant, ScanRequest scan) {
    Bounds requested = new Bounds(scan.getStartKey(), scan.getEndKey(), scan.getReverse());
    Bounds allowed = narrow(TenantKeys.readable(tenant), requested, scan.getContext(), true);
    return scan.toBuilder().setStartKey(allowed.start).setEndKey(allowed.end).build();
  }

  ScanLockRequest confine(Caller tenant, ScanLockRequest scan) {
    Bounds requested = new Bounds(scan.getStartKey(), scan.getEndKey(), false);
    Bounds allowed = narrow(TenantKeys.readable(tenant), requested, scan.getContext(), true);
    return scan.toBuilder().setStartKey(allowed.start).setEndKey(allowed.end).build();
  }

  RawScanRequest confine(Caller tenant, RawScanRequest scan) {
    TenantKeys keys = TenantKeys.readable(tenant).inColumnFamily(scan.getCf());
    Bounds requested = new Bounds(scan.getStartKey(), scan.getEndKey(), scan.getReverse());
    boolean encoded = scan.getContext().getApiVersion() == APIVersion.V2;
    Bounds allowed = narrow(keys, requested, scan.getContext(), encoded);
    return scan.toBuilder().setStartKey(allowed.start).setEndKey(allowed.end).build();
  }

  /** {@code encoded} tells whether the region's boundaries are encoded keys. */
  private Bounds narrow(TenantKeys keys, Bounds requested, Context context, boolean encoded) {
    KeyRange range = requested.range();
    if (keys.allowed().contains(range)) {
      return requested;
    }
    Optional<KeyRange> region = regionRange(context, encoded);
    if (keys.allowed().intersect(range).isEmpty()
        && region.isPresent()
        && !startsAtBoundary(requested, region.get())) {
      throw keys.deny(range, "");
    }
    KeyRange inRegion = range.intersection(region.orElse(KeyRange.ALL));
    List<KeyRange> ranges = keys.allowed().intersect(inRegion);
    if (ranges.size() > 1) {
      // Serving only the first range would tell the client that the region has no more keys.
      throw keys.deny(range, ": it spans several granted prefixes, so scan them one by one");
    }
    return Bounds.of(
        ranges.isEmpty() ? emptyRangeAtStart(inRegion, requested.reverse) : ranges.getFirst(),
        requested.reverse);
  }

  /**
   * Returns the region's key range, or empty if the client's view of the region is stale, which the
   * scan itself will report.
   */
  private Optional<KeyRange> regionRange(Context context, boolean encoded) {
    return regions
        .apply(context.getRegionId())
        .filter(
            region -> region.getRegionEpoch().getVersion() == context.getRegionEpoch().getVersion())
        .map(region ->
            new KeyRange(
                userKey(region.getStartKey(), encoded), userKey(region.getEndKey(), encoded)));
  }

  private static byte[] userKey(ByteString boundary, boolean encoded) {
    return encoded ? KeyCodec.decodeBound(boundary.toByteArray()) : boundary.toByteArray();
  }

  private static boolean startsAtBoundary(Bounds scan, KeyRange region) {
    return Arrays.equals(scan.start.toByteArray(), scan.reverse ? region.end() : region.start());
  }

  /** Returns an empty range at the scan's start, since a scan must start inside its region. */
  private static KeyRange emptyRangeAtStart(KeyRange range, boolean reverse) {
    byte[] start = reverse && range.end().length > 0 ? range.end() : range.start();
    byte[] key = start.length > 0 ? start : Bytes.next(start);
    return new KeyRange(key, key);
  }
}
