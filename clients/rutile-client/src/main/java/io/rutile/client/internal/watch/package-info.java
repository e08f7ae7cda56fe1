/**
 * Watches, built on the CDC protocol.
 *
 * <p>A store sends a region's rows in no useful order, along with a resolved ts at or below which
 * no more commits will come. A {@code RangeWatch} covers its keys with one subscription per region,
 * pairs prewrites with commits ({@code RowMatcher}), and sorts the result in a {@code
 * ChangeBuffer}, which releases what lies at or below the lowest resolved ts. All watches of a
 * client share one thread, one memory limit ({@code Watches}) and one stream per store ({@code
 * StoreStream}).
 *
 * <p>The streams are always read, so a slow consumer holds up no other. The stores' MVCC history is
 * the overflow space: a watch that runs out of memory forgets its newest changes, unsubscribes, and
 * asks for them again once its consumer has caught up.
 */
@NullMarked
package io.rutile.client.internal.watch;

import org.jspecify.annotations.NullMarked;
