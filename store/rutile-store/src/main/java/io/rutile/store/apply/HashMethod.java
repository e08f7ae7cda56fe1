package io.rutile.store.apply;

import com.google.protobuf.ByteString;
import io.rutile.engine.api.EngineReader;
import io.rutile.proto.metapb.Region;
import io.rutile.region.observe.RecordReader;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Hashes a region as the context of a ComputeHash asks: among stores of Rutile by {@link
 * ConsistencyHash}, and as TiKV does ({@link MvccHash}, {@link RawHash}) when one of its stores
 * leads or may hold a replica.
 *
 * <p>TiKV and Rutile both write a mark and a safe point, in opposite orders of bytes. A timestamp's
 * highest byte is never 0, and the lowest of TiKV's safe point always is.
 */
public final class HashMethod {
  private HashMethod() {}

  /**
   * What tells the replicas how to hash.
   *
   * @param collected up to where the leader has collected old versions
   * @param mixed whether TiKV may have a replica
   * @param tikvs what TiKV compares, {@code mvcc} or {@code raw}; its process ends when it is asked
   *     for the other
   */
  public static ByteString context(long collected, boolean mixed, String tikvs) {
    if (!mixed) {
      return ConsistencyHash.context(collected);
    }
    return tikvs.equals("raw") ? RawHash.CONTEXT : MvccHash.context(collected);
  }

  /** The hash, null when this replica cannot take part. Reads the whole region. */
  static @Nullable RegionHash hash(
      EngineReader data,
      Region region,
      ByteString context,
      RecordReader records,
      Supplier<OptionalLong> collectedUpTo) {
    if (RawHash.isAskedBy(context)) {
      return RawHash.of(data, region);
    }
    boolean asTikv = MvccHash.isAskedBy(context);
    long safePoint = asTikv ? MvccHash.safePoint(context) : ConsistencyHash.safePoint(context);
    RegionHash hash =
        asTikv
            ? MvccHash.of(data, region, safePoint, records)
            : ConsistencyHash.regionHash(data, region, safePoint, records);
    return ConsistencyHash.holds(safePoint, collectedUpTo.get()) ? hash : null;
  }
}
