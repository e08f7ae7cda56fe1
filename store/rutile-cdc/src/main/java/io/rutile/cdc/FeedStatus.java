package io.rutile.cdc;

/**
 * The state of one {@code EventFeed} stream, for the dashboard.
 *
 * @param id the stream's sequence number since the store started
 * @param regions the number of subscriptions on the stream
 * @param scanning the number of subscriptions whose incremental scan has not finished
 * @param resolvedMillis the physical time of the oldest resolved ts; 0 while no region has one
 * @param slowestRegionId the region with the oldest resolved ts
 * @param bufferedBytes the size of the changes that the client has not read yet
 */
public record FeedStatus(
    long id,
    int regions,
    int scanning,
    long resolvedMillis,
    long slowestRegionId,
    long bufferedBytes) {}
