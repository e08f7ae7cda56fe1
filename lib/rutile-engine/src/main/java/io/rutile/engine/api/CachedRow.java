package io.rutile.engine.api;

/**
 * The latest version of a row, as held in the row cache.
 *
 * @param version the commit_ts of a transactional row, which must be unlocked; 0 for a RawKV row
 */
public record CachedRow(long version, byte[] value) {}
