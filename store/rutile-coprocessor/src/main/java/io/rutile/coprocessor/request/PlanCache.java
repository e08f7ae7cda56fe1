package io.rutile.coprocessor.request;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.rutile.base.threshold.Threshold;
import io.rutile.proto.tipb.DAGRequest;
import java.util.function.Function;

/**
 * Caches decoded plans by their encoded bytes. Key ranges and timestamps are not part of the plan,
 * so executions of a statement that differ only in those share one entry. Thread-safe.
 */
final class PlanCache {
  /** Both limits count encoded bytes; a decoded plan is about ten times larger. */
  static final int CAPACITY_BYTES = 256 << 10;

  static final int MAX_PLAN_BYTES = Threshold.of(4 << 10);

  private static final int ENTRY_BYTES = 32;

  private final Cache<ByteString, Plan> plans =
      CacheBuilder.newBuilder()
          .maximumWeight(CAPACITY_BYTES)
          .<ByteString, Plan>weigher((encoded, _) -> encoded.size() + ENTRY_BYTES)
          .build();
  private final Function<ByteString, DAGRequest> decoder;

  PlanCache(Function<ByteString, DAGRequest> decoder) {
    this.decoder = decoder;
  }

  Plan get(ByteString encoded) {
    if (encoded.size() > MAX_PLAN_BYTES) {
      return new Plan(decoder.apply(encoded));
    }
    Plan plan = plans.getIfPresent(encoded);
    if (plan == null) {
      // Copy the bytes, because they may be a view of a whole network frame.
      ByteString key = ByteString.copyFrom(encoded.asReadOnlyByteBuffer());
      plan = new Plan(decoder.apply(key));
      plans.put(key, plan);
    }
    return plan;
  }
}
