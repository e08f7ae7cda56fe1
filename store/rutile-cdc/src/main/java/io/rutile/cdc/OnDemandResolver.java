package io.rutile.cdc;

import io.rutile.base.bytes.KeyRange;
import io.rutile.proto.metapb.Region;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.ToLongFunction;

/** Advances the resolved ts of some regions now, rather than at the next interval. */
@FunctionalInterface
public interface OnDemandResolver {
  /**
   * @param onResolved gets each region that could be resolved, and the resolved ts of any range of
   *     its encoded keys; the guarantees are those of {@link ChangeFeeds#onResolved}
   * @return completes, normally or not, when the attempt is over
   */
  CompletionStage<Void> resolve(
      Set<Long> regionIds, BiConsumer<Region, ToLongFunction<KeyRange>> onResolved);
}
