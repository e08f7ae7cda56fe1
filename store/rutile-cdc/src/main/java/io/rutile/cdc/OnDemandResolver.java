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
   * Makes one attempt to advance the regions' resolved ts.
   *
   * @param onResolved receives each region that could be resolved, with a function that gives the
   *     resolved ts of any range of its encoded keys; the guarantees are those of {@link
   *     ChangeFeeds#onResolved}
   * @return a stage that completes, normally or exceptionally, when the attempt ends
   */
  CompletionStage<Void> resolve(
      Set<Long> regionIds, BiConsumer<Region, ToLongFunction<KeyRange>> onResolved);
}
