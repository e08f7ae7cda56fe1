/**
 * The peer component that gains, keeps and gives up leadership: the lease, failover, leader
 * transfer and region heartbeats. Its entry point is {@code Leadership}.
 */
@NullMarked
package io.rutile.store.peer.leadership;

import org.jspecify.annotations.NullMarked;
