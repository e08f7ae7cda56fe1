package io.rutile.cdc;

/** What a client calls its interest in a region; of one client there is one such key at a time. */
record FeedKey(long requestId, long regionId) {}
