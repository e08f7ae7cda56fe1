/**
 * Watches, built on the CDC protocol.
 *
 * <p>A store sends a region's rows unordered, along with a resolved ts at or below which no more
 * commits will arrive. A {@code RangeWatch} covers its keys with one subscription per region, pairs
 * prewrites with commits ({@code RowMatcher}), and sorts the result in a {@code ChangeBuffer},
 * which releases the changes up to the minimum resolved ts. All watches of a client share one
 * thread, one memory limit ({@code Watches}) and one stream per store ({@code StoreStream}).
 *
 * <p>The streams are always read, so a slow consumer does not block other watches. Instead, a watch
 * that runs out of memory evicts its newest changes and unsubscribes. Once its consumer has caught
 * up, it reads those changes again from the stores' MVCC history.
 */
@NullMarked
package io.rutile.client.internal.watch;

import org.jspecify.annotations.NullMarked;
