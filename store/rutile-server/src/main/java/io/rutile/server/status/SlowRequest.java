package io.rutile.server.status;

/**
 * A request in the slow log.
 *
 * @param millis the time of the response
 * @param source the request source; the client declares both this and {@code resourceGroup}
 * @param omittedBefore the number of slow requests since the previous entry that the rate limit
 *     left out
 */
public record SlowRequest(
    long millis,
    String type,
    long tookMillis,
    long regionId,
    String source,
    String resourceGroup,
    long omittedBefore) {}
