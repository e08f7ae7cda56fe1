/**
 * The transport to other stores, and the replication mode. Store loops never wait to send. Delivery
 * is best effort, and in order per store loop and recipient while a connection lasts.
 *
 * <p>PD decides whether a commit needs a majority or both data centers. A store publishes that as
 * one {@link io.rutile.store.transport.ReplicationView}, which peers read when their loop is
 * notified of a change.
 */
@NullMarked
package io.rutile.store.transport;

import org.jspecify.annotations.NullMarked;
