package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.base.codec.TimeStamp;
import io.rutile.engine.api.EngineReader;
import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.RecordReader;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Selects the hash that a ComputeHash context asks for: {@link ConsistencyHash} among Rutile
 * stores, or TiKV's ({@link MvccHash}, {@link RawHash}) if a TiKV store leads or may hold a
 * replica.
 *
 * <p>Both MVCC contexts hold a method byte and a safe point, in opposite byte orders. They can be
 * told apart because a timestamp's highest byte is never 0, while the lowest byte of TiKV's safe
 * point always is.
 */
public final class HashMethod {
  private HashMethod() {}

  /**
   * Builds the ComputeHash context.
   *
   * @param gcSafePoint the leader's GC safe point
   * @param mayHaveTikvReplica whether a TiKV store may hold a replica of the region
   * @param tikvMethod TiKV's configured method, {@code mvcc} or {@code raw}; TiKV exits if asked
   *     for the other method
   */
  public static ByteString context(
      long gcSafePoint, boolean mayHaveTikvReplica, String tikvMethod) {
    if (!mayHaveTikvReplica) {
      return ConsistencyHash.context(gcSafePoint);
    }
    // TiKV skips the check at a safe point of 0, so a cluster that has not run GC uses a safe point
    // of 1 ms.
    return tikvMethod.equals("raw")
        ? RawHash.CONTEXT
        : MvccHash.context(Math.max(gcSafePoint, TimeStamp.compose(1, 0)));
  }

  /** Describes the data that a context selects, for display to the administrator. */
  public static String scope(ByteString context) {
    if (MvccHash.isSelectedBy(context)) {
      return "transactional data newer than timestamp " + MvccHash.safePoint(context);
    }
    long safePoint = ConsistencyHash.safePoint(context);
    return safePoint == 0 ? "all data" : "the data that GC keeps at safe point " + safePoint;
  }

  /**
   * Computes the hash, or returns null if this replica cannot take part in the check. Reads the
   * whole region.
   */
  static @Nullable RegionHash hash(
      EngineReader data,
      Region region,
      ByteString context,
      RecordReader records,
      Supplier<OptionalLong> gcSafePoint) {
    if (RawHash.isSelectedBy(context)) {
      // This hash covers old versions and expiring values too, in which healthy replicas differ.
      if (records.supportsTtl()) {
        return null;
      }
      RegionHash hash = RawHash.of(data, region);
      return ConsistencyHash.isComparable(0, gcSafePoint.get()) ? hash : null;
    }
    boolean useTikvHash = MvccHash.isSelectedBy(context);
    long safePoint = useTikvHash ? MvccHash.safePoint(context) : ConsistencyHash.safePoint(context);
    RegionHash hash =
        useTikvHash
            ? MvccHash.of(data, region, safePoint, records)
            : ConsistencyHash.regionHash(data, region, safePoint, records);
    return ConsistencyHash.isComparable(safePoint, gcSafePoint.get()) ? hash : null;
  }
}
