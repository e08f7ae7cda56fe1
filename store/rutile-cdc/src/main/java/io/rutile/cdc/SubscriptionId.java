package io.rutile.cdc;

/** The client's identifier for a subscription. Unique within a connection. */
record SubscriptionId(long requestId, long regionId) {}
