/**
 * Change data capture (CDC): the store side of TiCDC's protocol.
 *
 * <p>A client opens a {@link io.rutile.cdc.Connection} and subscribes to regions. For each {@code
 * Subscription}, an {@code IncrementalScan} sends what was committed since the client's checkpoint,
 * and applied Raft entries supply everything after that. A {@code RowDecoder} turns both into rows,
 * which wait in the connection's {@code EventSink}. {@code FeedMemory} bounds every queue on the
 * way, so a slow client never slows down a write.
 *
 * <p>The Java client's watches use the same subscriptions. They are many, narrow and sensitive to
 * latency, so {@code RegionSubscriptions} indexes them by range, and {@code WatchRounds} advances
 * their resolved ts on demand.
 */
@NullMarked
package io.rutile.cdc;

import org.jspecify.annotations.NullMarked;
