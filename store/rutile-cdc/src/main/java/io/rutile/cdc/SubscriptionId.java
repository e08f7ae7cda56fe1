package io.rutile.cdc;

/** How a client names a subscription. Unique within a connection. */
record SubscriptionId(long requestId, long regionId) {}
