package io.rutile.server.status;

/**
 * A request in the slow log.
 *
 * @param millis when it was answered
 * @param source the request source that the client declared, like {@code resourceGroup}
 * @param omittedBefore slow requests since the previous one that the rate limit left out
 */
public record SlowRequest(
    long millis,
    String type,
    long tookMillis,
    long regionId,
    String source,
    String resourceGroup,
    long omittedBefore) {}
